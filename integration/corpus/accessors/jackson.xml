<?xml version="1.0" encoding="UTF-8"?>
<!-- Names the library with which run.sh tries the code of the option for Jackson. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <groupId>hollowcast</groupId>
  <artifactId>accessors</artifactId>
  <version>0</version>

  <dependencies>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <version>2.23.0</version>
    </dependency>
  </dependencies>
</project>
