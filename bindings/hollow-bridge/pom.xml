<?xml version="1.0" encoding="UTF-8"?>
<!-- Builds the library, and then the bridge that depends on it. The bridge's own project is bridge.xml. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <groupId>hollowcast</groupId>
  <artifactId>library-and-bridge</artifactId>
  <version>0</version>
  <packaging>pom</packaging>

  <modules>
    <module>../java</module>
    <module>bridge.xml</module>
  </modules>

  <properties>
    <maven.install.skip>true</maven.install.skip>
  </properties>
</project>
