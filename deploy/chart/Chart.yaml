apiVersion: v2
name: quorum-probe
description: Scrape configuration, alerting rules and dashboards for quorum-probe. Install it once per cluster. It does not add the sidecar.
type: application
version: 0.12.0
appVersion: 0.12.0
kubeVersion: ">=1.25.0-0"
keywords:
  - quorum
  - prometheus
  - alerts
