global:
  evaluation_interval: 15s
rule_files:
  - quorum-probe/rules.yaml
scrape_config_files:
  - quorum-probe/scrape-config-static.yaml
