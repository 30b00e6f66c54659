<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd" child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.raftqueue</groupId>
  <artifactId>raftqueue-parent</artifactId>
  <version>0.9.0</version>
  <packaging>pom</packaging>

  <name>RaftQueue</name>
  <description>A durable FIFO queue replicated by Raft: embedded in Java or run as a server.</description>
  <url>${project.home}</url>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>The RaftQueue authors</name>
      <url>${project.home}</url>
    </developer>
  </developers>
  <scm child.scm.connection.inherit.append.path="false" child.scm.developerConnection.inherit.append.path="false" child.scm.url.inherit.append.path="false">
    <connection>scm:git:${project.home}.git</connection>
    <developerConnection>scm:git:${project.home}.git</developerConnection>
    <url>${project.home}</url>
  </scm>

  <modules>
    <module>library</module>
    <module>library/spring-boot-starter</module>
    <module>examples</module>
    <module>examples/spring-boot</module>
    <module>server-launcher</module>
  </modules>

  <properties>
    <!-- The project's URL: the only place to change before publishing. -->
    <project.home>https://github.com/raftqueue/raftqueue</project.home>

    <!-- The project is developed on JDK 25. Applications on Java 17 embed the library, and must be able to upgrade it. -->
    <maven.compiler.release>17</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.reporting.outputEncoding>UTF-8</project.reporting.outputEncoding>
    <!-- Fixed, for reproducible builds. -->
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <!-- JUnit tags that mvn verify excludes; -Dgroups=campaign runs one of them. .github/TESTS.md describes each.
         .ci/run reads this line, and runs the tests of every tag but benchmark. -->
    <excludedGroups>gate,compatibility,fuzz,slow,campaign,lifecycle,machine,browser,stock,strict,benchmark</excludedGroups>

    <!-- More test JVMs than cores, because most tests spend more time waiting for clusters and disks than computing. -->
    <test.forks>4</test.forks>
    <!-- The same order on every machine. -->
    <surefire.runOrder>alphabetical</surefire.runOrder>
    <failsafe.runOrder>alphabetical</failsafe.runOrder>

    <!-- Tests provoke thousands of warnings, so their logs go to files beside the reports, and FailureNotice prints the
         failures. -Dtest.quiet=false prints the logs, and -Dtest.onlyTotals=false the result and time of each class. -->
    <test.quiet>true</test.quiet>
    <test.onlyTotals>true</test.onlyTotals>

    <!-- C2 takes half of the CPU time of a short test and gains nothing. Campaigns and benchmarks run with it, as users do. -->
    <argLine>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC</argLine>

    <!-- A test that hangs fails after test.timeout with a thread dump, even if it ignores interrupts. The other two, in
         seconds, are for a test JVM that hangs between classes. -->
    <test.timeout>5 m</test.timeout>
    <surefire.timeout>1800</surefire.timeout>
    <failsafe.timeout>1800</failsafe.timeout>

    <!-- 1 only in modules whose tests have RerunPolicy, which lets nothing but a setup timeout run again. -->
    <test.reruns>0</test.reruns>
    <surefire.rerunFailingTestsCount>${test.reruns}</surefire.rerunFailingTestsCount>
    <failsafe.rerunFailingTestsCount>${test.reruns}</failsafe.rerunFailingTestsCount>

    <!-- Failsafe ignores this property by default; here -DskipTests skips the integration tests too. -->
    <skipTests>false</skipTests>

    <!-- Version and commit, as -V and the metrics report them. -->
    <release.name>${project.version}+${buildNumber}</release.name>

    <jgroups-raft.version>1.1.6.Final</jgroups-raft.version>
    <!-- -Djgroups.version=5.5.9 works too; .ci/run tries it. It cannot be the default: its TCP rejects 5.4, which
         would prevent the rolling upgrade of clusters with their own stack. -->
    <jgroups.version>5.4.13</jgroups.version>
    <jackson.version>2.23.1</jackson.version>
    <jackson-annotations.version>2.23</jackson-annotations.version>
    <!-- The minor version of Spring Boot 4, in which the starter runs. -->
    <jackson3.version>3.1.10</jackson3.version>
    <slf4j.version>2.0.20</slf4j.version>
    <undertow.version>2.4.4.Final</undertow.version>
    <h2.version>2.6.260</h2.version>
    <jspecify.version>1.0.1</jspecify.version>
    <picocli.version>4.7.7</picocli.version>
    <logback.version>1.6.10</logback.version>
    <junit.version>6.1.3</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <opentelemetry.version>1.69.1</opentelemetry.version>
    <archunit.version>1.5.1</archunit.version>
    <guava.version>33.8.0-jre</guava.version>
    <jazzer.version>0.30.0</jazzer.version>
    <snakeyaml.version>2.7</snakeyaml.version>
    <aws-sdk.version>2.61.10</aws-sdk.version>
    <playwright.version>1.66.1</playwright.version>
    <amqp-client.version>5.39.0</amqp-client.version>
    <jnats.version>2.27.0</jnats.version>
    <artemis.version>2.58.0</artemis.version>
    <db-scheduler.version>16.12.0</db-scheduler.version>
    <hikari.version>7.1.0</hikari.version>
    <postgresql.version>42.7.15</postgresql.version>
    <axe.version>4.11.3</axe.version>

    <error-prone.version>2.54.0</error-prone.version>
    <error-prone-annotations.version>2.54.0</error-prone-annotations.version>
    <nullaway.version>0.14.4</nullaway.version>
    <pitest.version>1.30.2</pitest.version>
    <pitest-junit5.version>1.2.3</pitest-junit5.version>
    <palantir-java-format.version>2.103.0</palantir-java-format.version>

    <!-- Otherwise the JVM generates classes for each string concatenation on first use, which slows startup. -->
    <concatenation>-XDstringConcat=inline</concatenation>

    <!-- Lint keys unknown to JDK 17 are added by the profile jdk21. -->
    <lint.newer/>
    <!-- processing: no processor claims our annotations. classfile: annotations missing from libraries. -->
    <javac.lint>-Xlint:all,-processing,-classfile,-try,-serial${lint.newer}</javac.lint>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.raftqueue</groupId>
        <artifactId>raftqueue</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jgroups</groupId>
        <artifactId>jgroups-raft</artifactId>
        <version>${jgroups-raft.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jgroups</groupId>
        <artifactId>jgroups</artifactId>
        <version>${jgroups.version}.Final</version>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson.core</groupId>
        <artifactId>jackson-databind</artifactId>
        <version>${jackson.version}</version>
      </dependency>
      <dependency>
        <!-- Otherwise the starter gets the older version that Jackson 3 needs. -->
        <groupId>com.fasterxml.jackson.core</groupId>
        <artifactId>jackson-annotations</artifactId>
        <version>${jackson-annotations.version}</version>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson.datatype</groupId>
        <artifactId>jackson-datatype-jsr310</artifactId>
        <version>${jackson.version}</version>
      </dependency>
      <dependency>
        <groupId>tools.jackson.core</groupId>
        <artifactId>jackson-databind</artifactId>
        <version>${jackson3.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>io.undertow</groupId>
        <artifactId>undertow-core</artifactId>
        <version>${undertow.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.errorprone</groupId>
        <artifactId>error_prone_annotations</artifactId>
        <version>${error-prone-annotations.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>com.h2database</groupId>
        <artifactId>h2</artifactId>
        <version>${h2.version}</version>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-classic</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>${assertj.version}</version>
      </dependency>
      <dependency>
        <groupId>io.opentelemetry</groupId>
        <artifactId>opentelemetry-api</artifactId>
        <version>${opentelemetry.version}</version>
      </dependency>
      <dependency>
        <groupId>org.awaitility</groupId>
        <artifactId>awaitility</artifactId>
        <version>${awaitility.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.guava</groupId>
        <artifactId>guava-testlib</artifactId>
        <version>${guava.version}</version>
      </dependency>
      <dependency>
        <groupId>com.code-intelligence</groupId>
        <artifactId>jazzer</artifactId>
        <version>${jazzer.version}</version>
      </dependency>
      <dependency>
        <groupId>com.rabbitmq</groupId>
        <artifactId>amqp-client</artifactId>
        <version>${amqp-client.version}</version>
      </dependency>
      <dependency>
        <groupId>io.nats</groupId>
        <artifactId>jnats</artifactId>
        <version>${jnats.version}</version>
      </dependency>
      <dependency>
        <!-- For jnats, whose own version of it cannot be resolved everywhere. -->
        <groupId>org.bouncycastle</groupId>
        <artifactId>bcprov-lts8on</artifactId>
        <version>2.73.14</version>
      </dependency>
      <dependency>
        <groupId>org.apache.artemis</groupId>
        <artifactId>artemis-server</artifactId>
        <version>${artemis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.yaml</groupId>
        <artifactId>snakeyaml</artifactId>
        <version>${snakeyaml.version}</version>
      </dependency>
      <dependency>
        <groupId>com.microsoft.playwright</groupId>
        <artifactId>playwright</artifactId>
        <version>${playwright.version}</version>
      </dependency>
      <dependency>
        <groupId>com.deque.html.axe-core</groupId>
        <artifactId>playwright</artifactId>
        <version>${axe.version}</version>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>sqs</artifactId>
        <version>${aws-sdk.version}</version>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>url-connection-client</artifactId>
        <version>${aws-sdk.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-site-plugin</artifactId>
          <version>3.22.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-source-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <doclint>all,-missing</doclint>
            <failOnWarnings>true</failOnWarnings>
            <excludePackageNames>*.internal:*.internal.*</excludePackageNames>
            <quiet>true</quiet>
            <notimestamp>true</notimestamp>
            <!-- With an automatic module name the plugin would look for sources in a module we do not have. -->
            <legacyMode>true</legacyMode>
            <detectJavaApiLink>false</detectJavaApiLink>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration>
            <archive>
              <manifest>
                <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
              </manifest>
              <manifestEntries>
                <Implementation-Version>${release.name}</Implementation-Version>
              </manifestEntries>
            </archive>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <release>${maven.compiler.release}</release>
            <parameters>true</parameters>
            <showWarnings>true</showWarnings>
            <showDeprecation>true</showDeprecation>
            <proc>none</proc>
            <compilerArgs>
              <arg>${javac.lint}</arg>
              <arg>${concatenation}</arg>
              <arg>-Werror</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <includes>
              <include>**/*Test.java</include>
            </includes>
            <forkCount>${test.forks}</forkCount>
            <redirectTestOutputToFile>${test.quiet}</redirectTestOutputToFile>
            <statelessTestsetInfoReporter>
              <disable>${test.onlyTotals}</disable>
            </statelessTestsetInfoReporter>
            <systemPropertyVariables>
              <test.quiet>${test.quiet}</test.quiet>
              <test.reports>${project.build.directory}/surefire-reports</test.reports>
              <junit.jupiter.extensions.autodetection.enabled>true</junit.jupiter.extensions.autodetection.enabled>
              <junit.jupiter.execution.timeout.default>${test.timeout}</junit.jupiter.execution.timeout.default>
              <junit.jupiter.execution.timeout.thread.mode.default>SEPARATE_THREAD</junit.jupiter.execution.timeout.thread.mode.default>
              <junit.jupiter.execution.timeout.threaddump.enabled>true</junit.jupiter.execution.timeout.threaddump.enabled>
            </systemPropertyVariables>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <includes>
              <include>**/*IT.java</include>
            </includes>
            <forkCount>${test.forks}</forkCount>
            <redirectTestOutputToFile>${test.quiet}</redirectTestOutputToFile>
            <statelessTestsetInfoReporter>
              <disable>${test.onlyTotals}</disable>
            </statelessTestsetInfoReporter>
            <systemPropertyVariables>
              <test.quiet>${test.quiet}</test.quiet>
              <test.reports>${project.build.directory}/failsafe-reports</test.reports>
              <junit.jupiter.extensions.autodetection.enabled>true</junit.jupiter.extensions.autodetection.enabled>
              <junit.jupiter.execution.timeout.default>${test.timeout}</junit.jupiter.execution.timeout.default>
              <junit.jupiter.execution.timeout.thread.mode.default>SEPARATE_THREAD</junit.jupiter.execution.timeout.thread.mode.default>
              <junit.jupiter.execution.timeout.threaddump.enabled>true</junit.jupiter.execution.timeout.threaddump.enabled>
            </systemPropertyVariables>
            <skipITs>${skipTests}</skipITs>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-shade-plugin</artifactId>
          <version>3.6.2</version>
          <configuration>
            <createDependencyReducedPom>false</createDependencyReducedPom>
            <filters>
              <filter>
                <artifact>*:*</artifact>
                <excludes>
                  <exclude>META-INF/MANIFEST.MF</exclude>
                  <exclude>META-INF/*.SF</exclude>
                  <exclude>META-INF/*.DSA</exclude>
                  <exclude>META-INF/*.RSA</exclude>
                  <exclude>META-INF/*.EC</exclude>
                  <exclude>META-INF/INDEX.LIST</exclude>
                  <exclude>META-INF/maven/**</exclude>
                  <exclude>module-info.class</exclude>
                  <exclude>META-INF/versions/*/module-info.class</exclude>
                  <exclude>META-INF/versions/*/OSGI-INF/**</exclude>
                </excludes>
              </filter>
              <filter>
                <!-- Same license as ours; their logging configuration must not override ours. -->
                <artifact>org.jgroups:*</artifact>
                <excludes>
                  <exclude>LICENSE</exclude>
                  <exclude>log4j2*.xml</exclude>
                  <exclude>settings.xml</exclude>
                </excludes>
              </filter>
            </filters>
          </configuration>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <java>
              <palantirJavaFormat>
                <version>${palantir-java-format.version}</version>
                <formatJavadoc>false</formatJavadoc>
              </palantirJavaFormat>
              <removeUnusedImports/>
              <trimTrailingWhitespace/>
              <endWithNewline/>
            </java>
            <lineEndings>UNIX</lineEndings>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-enforcer-plugin</artifactId>
          <version>3.8.0</version>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>buildnumber-maven-plugin</artifactId>
        <version>3.5.0</version>
        <configuration>
          <shortRevisionLength>7</shortRevisionLength>
          <revisionOnScmFailure>unknown</revisionOnScmFailure>
          <getRevisionOnlyOnce>true</getRevisionOnlyOnce>
        </configuration>
        <executions>
          <execution>
            <phase>validate</phase>
            <goals>
              <goal>create</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>enforce</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireJavaVersion>
                  <version>[17,)</version>
                </requireJavaVersion>
                <requireMavenVersion>
                  <version>[3.10,)</version>
                </requireMavenVersion>
                <banDuplicatePomDependencyVersions/>
                <requireUpperBoundDeps/>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The unpublished modules, which only .ci/run and .ci/test build. -->
      <id>system-tests</id>
      <modules>
        <module>server-launcher/system-tests</module>
        <module>server-launcher/benchmarks</module>
      </modules>
    </profile>
    <profile>
      <id>jdk21</id>
      <activation>
        <jdk>[21,)</jdk>
      </activation>
      <properties>
        <lint.newer>,-this-escape</lint.newer>
      </properties>
    </profile>

    <profile>
      <!-- A group that is named explicitly is never excluded. -->
      <id>groups</id>
      <activation>
        <property>
          <name>groups</name>
        </property>
      </activation>
      <properties>
        <excludedGroups>none</excludedGroups>
      </properties>
    </profile>

    <profile>
      <!-- mvn -Prelease -DskipTests clean deploy uploads the jars to Maven Central with sources, Javadoc and signatures. It
           needs a token for the server "central" in settings.xml, and a gpg key. Test first with .ci/run: without -DskipTests,
           the library's test jar would be published too. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <executions>
              <execution>
                <id>sources</id>
                <goals>
                  <goal>jar-no-fork</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <executions>
              <execution>
                <id>javadoc</id>
                <phase>verify</phase>
                <goals>
                  <goal>jar</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <executions>
              <execution>
                <id>sign</id>
                <phase>verify</phase>
                <goals>
                  <goal>sign</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.sonatype.central</groupId>
            <artifactId>central-publishing-maven-plugin</artifactId>
            <version>0.12.0</version>
            <extensions>true</extensions>
            <configuration>
              <publishingServerId>central</publishingServerId>
              <excludeArtifacts>
                <excludeArtifact>raftqueue-examples</excludeArtifact>
              </excludeArtifacts>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>

    <profile>
      <!-- Tests that do not run are not compiled, and their dependencies are not downloaded: see each module's profile "tests". -->
      <id>no-tests</id>
      <activation>
        <property>
          <name>skipTests</name>
          <value>true</value>
        </property>
      </activation>
      <properties>
        <maven.test.skip>true</maven.test.skip>
      </properties>
    </profile>

    <profile>
      <!-- Error Prone on all code and NullAway on the main code. They triple the compile time and do not run on JDK 17, so
           only .ci/run uses them. -->
      <id>lint</id>
      <properties>
        <!-- An early "return List.of()" allocates nothing, and callers only read such results. -->
        <lint.off>-Xep:MixedMutabilityReturnType:OFF</lint.off>
        <!-- Checks that do not fit tests:
             FutureReturnValueIgnored: a test often starts a call to observe its effects, not its result.
             EnumOrdinal: simulations draw constants by index.
             StringSplitter: tests split their own fixed input.
             AddressSelection: tests mean exactly the loopback address that they name.
             StringConcatToTextBlock: the exact line ends of a protocol are easier to see as escapes.
             ImmutableEnumChecker: tables of mutants and faults are enums that hold lambdas.
             InlineFormatString: the template of a whole file is easier to read as a constant.
             JUnitMethodInvoked: tests run other tests against mutants, in other conditions, or with other tags.
             NonApiType, MissingSummary: tests have neither an API nor published Javadoc. -->
        <lint.off.in.tests>-Xep:FutureReturnValueIgnored:OFF -Xep:EnumOrdinal:OFF -Xep:StringSplitter:OFF -Xep:AddressSelection:OFF -Xep:StringConcatToTextBlock:OFF -Xep:ImmutableEnumChecker:OFF -Xep:InlineFormatString:OFF -Xep:JUnitMethodInvoked:OFF -Xep:NonApiType:OFF -Xep:MissingSummary:OFF</lint.off.in.tests>
      </properties>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-compiler-plugin</artifactId>
              <configuration>
                <proc combine.self="override"/>
                <annotationProcessorPaths>
                  <path>
                    <groupId>com.google.errorprone</groupId>
                    <artifactId>error_prone_core</artifactId>
                    <version>${error-prone.version}</version>
                  </path>
                  <path>
                    <groupId>com.uber.nullaway</groupId>
                    <artifactId>nullaway</artifactId>
                    <version>${nullaway.version}</version>
                  </path>
                </annotationProcessorPaths>
              </configuration>
              <executions>
                <execution>
                  <id>default-compile</id>
                  <configuration>
                    <compilerArgs combine.children="append">
                      <arg>-XDcompilePolicy=simple</arg>
                      <arg>--should-stop=ifError=FLOW</arg>
                      <arg>-Xplugin:ErrorProne ${lint.off} -XepDisableWarningsInGeneratedCode -Xep:NullAway:ERROR -XepOpt:NullAway:AnnotatedPackages=io.raftqueue</arg>
                    </compilerArgs>
                  </configuration>
                </execution>
                <execution>
                  <id>default-testCompile</id>
                  <configuration>
                    <compilerArgs combine.children="append">
                      <arg>-XDcompilePolicy=simple</arg>
                      <arg>--should-stop=ifError=FLOW</arg>
                      <arg>-Xplugin:ErrorProne ${lint.off} ${lint.off.in.tests} -Xep:NullAway:OFF -XepOpt:NullAway:AnnotatedPackages=io.raftqueue</arg>
                    </compilerArgs>
                  </configuration>
                </execution>
              </executions>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>

    <profile>
      <!-- Runs tests on the classes of an earlier build, so that the parts of .ci/run share one build. -->
      <id>prebuilt</id>
      <properties>
        <enforcer.skip>true</enforcer.skip>
        <maven.buildNumber.skip>true</maven.buildNumber.skip>
        <maven.main.skip>true</maven.main.skip>
      </properties>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-compiler-plugin</artifactId>
              <configuration>
                <skip>true</skip>
              </configuration>
            </plugin>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-resources-plugin</artifactId>
              <configuration>
                <skip>true</skip>
              </configuration>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
  </profiles>
</project>
