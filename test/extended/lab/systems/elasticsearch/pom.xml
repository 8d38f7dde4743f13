<?xml version="1.0" encoding="UTF-8"?>
<!-- Elasticsearch's server and its transport with what they need at run time; checksums.txt pins every jar. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>quorum-probe</groupId>
  <artifactId>lab-elasticsearch</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.elasticsearch</groupId>
      <artifactId>elasticsearch</artifactId>
      <version>8.19.21</version>
    </dependency>
    <dependency>
      <groupId>org.elasticsearch.plugin</groupId>
      <artifactId>transport-netty4</artifactId>
      <version>8.19.21</version>
    </dependency>
  </dependencies>
</project>
