<?xml version="1.0" encoding="UTF-8"?>
<!-- These are NiFi 2's framework and management server. checksums.txt pins every file. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>quorum-probe</groupId>
  <artifactId>lab-nifi-newest</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.nifi</groupId>
      <artifactId>nifi-runtime</artifactId>
      <version>2.3.0</version>
    </dependency>
    <dependency>
      <groupId>org.apache.nifi</groupId>
      <artifactId>nifi-framework-core</artifactId>
      <version>2.3.0</version>
    </dependency>
    <dependency>
      <groupId>org.apache.nifi</groupId>
      <artifactId>nifi-framework-cluster</artifactId>
      <version>2.3.0</version>
      <!-- The parent of this module is not on Maven Central, and the lab runs no web application. -->
      <exclusions>
        <exclusion>
          <groupId>org.apache.nifi</groupId>
          <artifactId>nifi-web-security</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.nifi</groupId>
      <artifactId>nifi-nar-utils</artifactId>
      <version>2.3.0</version>
    </dependency>
    <dependency>
      <groupId>org.apache.nifi</groupId>
      <artifactId>nifi-server-api</artifactId>
      <version>2.3.0</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>2.0.17</version>
    </dependency>
    <!-- The framework expects this API from the distribution. -->
    <dependency>
      <groupId>org.apache.nifi</groupId>
      <artifactId>nifi-python-framework-api</artifactId>
      <version>2.3.0</version>
    </dependency>
    <!-- The framework expects this API from the distribution. -->
    <dependency>
      <groupId>org.apache.nifi</groupId>
      <artifactId>nifi-stateless-api</artifactId>
      <version>2.3.0</version>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>
</project>
