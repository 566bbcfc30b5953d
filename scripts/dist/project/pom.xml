<?xml version="1.0" encoding="UTF-8"?>
<!-- A project of a user. test.sh fills in the words in capitals. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId>
  <artifactId>shop</artifactId>
  <version>1</version>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <repositories>
    <repository>
      <id>hollowcast</id>
      <url>${project.baseUri}maven</url>
    </repository>
    <!-- A jar of this name in a public repository would be somebody else's. -->
    <repository>
      <id>central</id>
      <url>${project.baseUri}maven</url>
    </repository>
  </repositories>

  <dependencies>
    <dependency>
      <groupId>GROUP</groupId>
      <artifactId>hollowcast</artifactId>
      <version>VERSION</version>
    </dependency>
  </dependencies>
</project>
