<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.millrace</groupId>
  <artifactId>millrace</artifactId>
  <version>0.6.0</version>
  <packaging>pom</packaging>
  <name>Millrace</name>
  <description>A layer 4 and layer 7 load balancer on the JVM</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <modules>
    <module>plugin-api</module>
    <module>healthcheck</module>
    <module>sessionsync</module>
    <module>gtm</module>
    <module>proxy</module>
    <module>bench</module>
  </modules>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <!-- docs/internals/DEPENDENCIES.md lists the code to check when these two change. -->
    <netty.version>4.2.22.Final</netty.version>
    <caffeine.version>3.3.1</caffeine.version>
    <zstd-jni.version>1.6.0-3</zstd-jni.version>
    <brotli4j.version>1.24.0</brotli4j.version>
    <jna.version>5.19.1</jna.version>
    <!-- Earlier 5.5 releases starve senders for ever after changes of membership. -->
    <jgroups.version>5.5.7.Final</jgroups.version>
    <micrometer.version>1.18.1</micrometer.version>
    <opentelemetry.version>1.69.1</opentelemetry.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <snakeyaml-engine.version>3.2</snakeyaml-engine.version>
    <jackson.version>2.23.1</jackson.version>
    <picocli.version>4.7.7</picocli.version>
    <dnsjava.version>3.7.1</dnsjava.version>
    <!-- 5.7 closes a connection when a write fails, which loses an early response such as 413. -->
    <httpclient5.version>5.6.4</httpclient5.version>
    <re2j.version>1.9</re2j.version>
    <bcrypt.version>0.10.2</bcrypt.version>
    <commons-codec.version>1.23.0</commons-codec.version>
    <nimbus-jose-jwt.version>10.11.1</nimbus-jose-jwt.version>
    <acme4j.version>4.0.0</acme4j.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <spotbugs-annotations.version>4.10.5</spotbugs-annotations.version>
    <jspecify.version>1.0.1</jspecify.version>
    <!-- What micrometer brings as well. -->
    <hdrhistogram.version>2.2.2</hdrhistogram.version>

    <junit.version>5.14.5</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <archunit.version>1.5.1</archunit.version>
    <jsonschema-generator.version>4.38.0</jsonschema-generator.version>
    <json-schema-validator.version>1.5.9</json-schema-validator.version>
    <grpc.version>1.76.0</grpc.version>
    <h2spec.version>0.6</h2spec.version>
    <autobahn.version>0.1.5</autobahn.version>
    <jython.version>2.7.1</jython.version>
    <axe.version>4.6.3</axe.version>
    <jmh.version>1.37</jmh.version>
    <jfr-converter.version>4.5</jfr-converter.version>

    <!-- Plug-ins must run on the Maven 3.8 of Debian 12: Surefire 3.7, Enforcer 3.8 and Source 3.5 do not. -->
    <compiler-plugin.version>3.16.0</compiler-plugin.version>
    <surefire.version>3.5.6</surefire.version>
    <jar-plugin.version>3.5.1</jar-plugin.version>
    <dependency-plugin.version>3.11.0</dependency-plugin.version>
    <enforcer-plugin.version>3.6.3</enforcer-plugin.version>
    <assembly-plugin.version>3.7.1</assembly-plugin.version>
    <source-plugin.version>3.4.0</source-plugin.version>
    <!-- In legacy mode, 3.12 does not find the internal packages of the proxy. -->
    <javadoc-plugin.version>3.11.2</javadoc-plugin.version>
    <jdeb.version>1.14</jdeb.version>
    <!-- 3.2 logs a warning for every Maven property when a target exports one. -->
    <antrun-plugin.version>3.1.0</antrun-plugin.version>
    <cyclonedx-plugin.version>2.9.3</cyclonedx-plugin.version>
    <!-- The newest Error Prone that runs on JDK 17. -->
    <error-prone.version>2.42.0</error-prone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <pitest.version>1.30.2</pitest.version>
    <pitest-junit5.version>1.2.3</pitest-junit5.version>
    <spotless.version>3.12.0</spotless.version>
    <palantir-java-format.version>2.103.0</palantir-java-format.version>

    <!-- What bin/millrace passes as well: unsafe and no-cleaner direct buffers for Netty. -->
    <jvm.opens>--add-opens java.base/java.io=ALL-UNNAMED --add-opens java.base/java.net=ALL-UNNAMED --add-opens java.base/java.nio=ALL-UNNAMED --add-opens java.base/jdk.internal.misc=ALL-UNNAMED -Dio.netty.tryReflectionSetAccessible=true</jvm.opens>
    <jvm.unsafe></jvm.unsafe>
    <!-- Tests end before it pays to compile them early or well, or to collect garbage on several threads. -->
    <!-- MarkSweepDeadRatio: a full collection leaves no garbage, so that tests can measure the live heap. -->
    <jvm.short>-XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=3 -XX:+UseSerialGC -XX:MarkSweepDeadRatio=0</jvm.short>
    <!-- Every buffer is checked for leaks. A report names the allocation; raise targetRecords to see the last accesses too. -->
    <jvm.leaks>-Dio.netty.leakDetection.level=paranoid -Dio.netty.leakDetection.targetRecords=0</jvm.leaks>
    <!-- Each TLS key passes through a key store in memory, whose password hashing would dominate the TLS tests. -->
    <jvm.keys>-Dkeystore.pkcs12.keyPbeIterationCount=1 -Dorg.bouncycastle.pkcs12.store_it_count=1024</jvm.keys>
    <!-- Each of these tags is a part of .ci/release; .ci/test-tags reads the two lines. A subject runs as the lab does. -->
    <test.subjectTags>acme | admin | cache | cluster | config | discovery | drills | forwarding | ha | http3 | import | kubernetes | manual | overload | process | traffic</test.subjectTags>
    <!-- These need other settings, and have a profile of the same name. -->
    <test.profileTags>site | soak | recovery | upgrade | conformance | applications | packages | kubelet | benchmarks</test.profileTags>
    <test.releaseTags>${test.subjectTags} | ${test.profileTags}</test.releaseTags>
    <!-- A JUnit tag expression. -->
    <test.scope>!(lab | ${test.releaseTags})</test.scope>
    <!-- The directory of the Java packages whose tests run. -->
    <test.root>io/millrace</test.root>
    <test.classes>${test.root}/**/*Test.java,${test.root}/**/*IT.java</test.classes>
    <!-- Tagged tests run in a later phase, because many of them start the packaged program. -->
    <test.phase>test</test.phase>
    <!-- The JVMs that share a module's test classes. Each runs one at a time, since tests count its file descriptors and threads. -->
    <test.forks>2</test.forks>
    <!-- More than there are cores, because many of the proxy's tests wait for timers. -->
    <test.proxyForks>3</test.proxyForks>
    <!-- Seconds after which such a process is ended: something in it hangs that no timeout of a test reaches. -->
    <test.mostSeconds>1800</test.mostSeconds>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.opentelemetry</groupId>
        <artifactId>opentelemetry-bom</artifactId>
        <version>${opentelemetry.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.millrace</groupId>
        <artifactId>millrace-plugin-api</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.millrace</groupId>
        <artifactId>millrace-healthcheck</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.millrace</groupId>
        <artifactId>millrace-sessionsync</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.millrace</groupId>
        <artifactId>millrace-gtm</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.millrace</groupId>
        <artifactId>millrace-proxy</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dnsjava</groupId>
        <artifactId>dnsjava</artifactId>
        <version>${dnsjava.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.re2j</groupId>
        <artifactId>re2j</artifactId>
        <version>${re2j.version}</version>
      </dependency>
      <dependency>
        <groupId>at.favre.lib</groupId>
        <artifactId>bcrypt</artifactId>
        <version>${bcrypt.version}</version>
      </dependency>
      <dependency>
        <groupId>com.nimbusds</groupId>
        <artifactId>nimbus-jose-jwt</artifactId>
        <version>${nimbus-jose-jwt.version}</version>
      </dependency>
      <dependency>
        <groupId>org.shredzone.acme4j</groupId>
        <artifactId>acme4j-client</artifactId>
        <version>${acme4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bc-jdk18on-bom</artifactId>
        <version>${bouncycastle.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>commons-codec</groupId>
        <artifactId>commons-codec</artifactId>
        <version>${commons-codec.version}</version>
      </dependency>
      <dependency>
        <groupId>com.github.ben-manes.caffeine</groupId>
        <artifactId>caffeine</artifactId>
        <version>${caffeine.version}</version>
      </dependency>
      <dependency>
        <groupId>com.github.luben</groupId>
        <artifactId>zstd-jni</artifactId>
        <version>${zstd-jni.version}</version>
      </dependency>
      <dependency>
        <groupId>com.aayushatharva.brotli4j</groupId>
        <artifactId>brotli4j</artifactId>
        <version>${brotli4j.version}</version>
      </dependency>
      <dependency>
        <groupId>com.aayushatharva.brotli4j</groupId>
        <artifactId>native-linux-x86_64</artifactId>
        <version>${brotli4j.version}</version>
      </dependency>
      <dependency>
        <groupId>com.aayushatharva.brotli4j</groupId>
        <artifactId>native-linux-aarch64</artifactId>
        <version>${brotli4j.version}</version>
      </dependency>
      <dependency>
        <groupId>net.java.dev.jna</groupId>
        <artifactId>jna</artifactId>
        <version>${jna.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jgroups</groupId>
        <artifactId>jgroups</artifactId>
        <version>${jgroups.version}</version>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-core</artifactId>
        <version>${micrometer.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.httpcomponents.client5</groupId>
        <artifactId>httpclient5</artifactId>
        <version>${httpclient5.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-classic</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <dependency>
        <groupId>org.snakeyaml</groupId>
        <artifactId>snakeyaml-engine</artifactId>
        <version>${snakeyaml-engine.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hdrhistogram</groupId>
        <artifactId>HdrHistogram</artifactId>
        <version>${hdrhistogram.version}</version>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>${assertj.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit-junit5</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>com.github.victools</groupId>
        <artifactId>jsonschema-generator</artifactId>
        <version>${jsonschema-generator.version}</version>
      </dependency>
      <dependency>
        <groupId>com.github.victools</groupId>
        <artifactId>jsonschema-module-jackson</artifactId>
        <version>${jsonschema-generator.version}</version>
      </dependency>
      <dependency>
        <groupId>com.networknt</groupId>
        <artifactId>json-schema-validator</artifactId>
        <version>${json-schema-validator.version}</version>
      </dependency>
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>axe-core</artifactId>
        <version>${axe.version}</version>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-bom</artifactId>
        <version>${grpc.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <!-- bench/flame.sh fetches it. -->
        <groupId>tools.profiler</groupId>
        <artifactId>jfr-converter</artifactId>
        <version>${jfr-converter.version}</version>
      </dependency>
      <dependency>
        <groupId>org.openjdk.jmh</groupId>
        <artifactId>jmh-core</artifactId>
        <version>${jmh.version}</version>
      </dependency>
      <dependency>
        <groupId>org.openjdk.jmh</groupId>
        <artifactId>jmh-generator-annprocess</artifactId>
        <version>${jmh.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>${compiler-plugin.version}</version>
          <configuration>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <arg>-Xlint:all,-processing,-serial,-options</arg>
              <arg>-Werror</arg>
              <!-- Text is put together by plain code: what is linked at run time costs the start some ms for each place. -->
              <arg>-XDstringConcat=inline</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <!-- Runs the integration tests too: in JVMs of their own they would load and compile the same code again. -->
          <artifactId>maven-surefire-plugin</artifactId>
          <version>${surefire.version}</version>
          <configuration>
            <argLine>${jvm.opens} ${jvm.unsafe} ${jvm.short} ${jvm.leaks} ${jvm.keys} -Xmx1g</argLine>
            <forkCount>${test.forks}</forkCount>
            <forkedProcessTimeoutInSeconds>${test.mostSeconds}</forkedProcessTimeoutInSeconds>
            <trimStackTrace>false</trimStackTrace>
            <includes>${test.classes}</includes>
            <groups>${test.scope}</groups>
            <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
            <systemPropertyVariables>
              <!-- Of the JDK's HTTP server, which tests and the demo use; read once. Without it each answer takes 40 ms. -->
              <sun.net.httpserver.nodelay>true</sun.net.httpserver.nodelay>
            </systemPropertyVariables>
          </configuration>
          <executions>
            <execution>
              <id>default-test</id>
              <phase>${test.phase}</phase>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>${jar-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>${dependency-plugin.version}</version>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>${enforcer-plugin.version}</version>
        <executions>
          <execution>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireJavaVersion>
                  <version>[17,)</version>
                </requireJavaVersion>
                <requireMavenVersion>
                  <version>[3.8,)</version>
                </requireMavenVersion>
                <dependencyConvergence/>
                <banDuplicatePomDependencyVersions/>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>${spotless.version}</version>
        <configuration>
          <java>
            <!-- Also sorts the imports and removes unused ones. -->
            <palantirJavaFormat>
              <version>${palantir-java-format.version}</version>
            </palantirJavaFormat>
            <trimTrailingWhitespace/>
            <endWithNewline/>
          </java>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Error Prone and NullAway, for .ci/lint. The rules are in .mvn/lint.xml. -->
      <id>lint</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-antrun-plugin</artifactId>
            <version>${antrun-plugin.version}</version>
            <dependencies>
              <dependency>
                <groupId>com.google.errorprone</groupId>
                <artifactId>error_prone_core</artifactId>
                <version>${error-prone.version}</version>
              </dependency>
              <dependency>
                <groupId>com.uber.nullaway</groupId>
                <artifactId>nullaway</artifactId>
                <version>${nullaway.version}</version>
              </dependency>
            </dependencies>
            <executions>
              <execution>
                <id>lint</id>
                <phase>test-compile</phase>
                <goals>
                  <goal>run</goal>
                </goals>
                <configuration>
                  <target>
                    <ant antfile="${maven.multiModuleProjectDirectory}/.mvn/lint.xml" target="check" inheritRefs="true"/>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- PIT over the decision code: see docs/internals/MUTATION-TESTS.md. -->
      <id>mutation</id>
      <properties>
        <!-- PIT runs the tests itself. -->
        <test.phase>none</test.phase>
        <mutation.verdicts>*.healthcheck.verdict.*,*.healthcheck.Availability,*.healthcheck.PassOver</mutation.verdicts>
        <mutation.tiers>*.healthcheck.tier.*</mutation.tiers>
        <mutation.routing>*.traffic.route.*,*.traffic.guard.*,*.policy.RequestConditions*,*.policy.TargetConditions,*.policy.ValueCondition</mutation.routing>
        <mutation.access>*.client.Networks*,*.policy.RealClient,*.auth.TokenRules*,*.auth.Claims,*.cors.OriginPattern,*.admin.Access</mutation.access>
        <mutation.cache>*.cache.CacheRequest,*.cache.Directives,*.cache.Freshness,*.cache.Variant,*.wire.Credential*</mutation.cache>
        <mutation.framing>*.wire.ChunkReader,*.wire.HeadParser,*.wire.Meaning,*.wire.RequestHead,*.wire.ResponseHead,*.wire.Trailer*,*.h2.RequestText,*.h2.ResponseText,*.h2.TrailerText,*.h3.RequestFrames</mutation.framing>
        <mutation.classes>${mutation.verdicts},${mutation.tiers},${mutation.routing},${mutation.access},${mutation.cache},${mutation.framing}</mutation.classes>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <version>${pitest.version}</version>
            <dependencies>
              <dependency>
                <groupId>org.pitest</groupId>
                <artifactId>pitest-junit5-plugin</artifactId>
                <version>${pitest-junit5.version}</version>
              </dependency>
            </dependencies>
            <configuration>
              <targetClasses>${mutation.classes}</targetClasses>
              <targetTests>
                <test>*.healthcheck.verdict.*Test</test>
                <test>*.healthcheck.tier.*Test</test>
                <test>*.healthcheck.AvailabilityTest</test>
                <test>*.healthcheck.PassOverTest</test>
                <test>*.healthcheck.pool.FailoverCasesTest</test>
                <test>*.healthcheck.pool.ImposedHoldsTest</test>
                <test>*.healthcheck.pool.PoolDrillTest</test>
                <test>*.traffic.route.*Test</test>
                <test>*.traffic.guard.*Test</test>
                <test>*.policy.RealClientTest</test>
                <test>*.policy.RequestConditionsTest</test>
                <test>*.traffic.wire.*Test</test>
                <test>*.client.NetworksTest</test>
                <test>*.auth.TokenRulesTest</test>
                <test>*.cors.CorsSpecTest</test>
                <test>*.admin.AccessTest</test>
                <test>*.cache.FreshnessTest</test>
                <test>*.cache.CacheRequestTest</test>
                <test>*.h2.*TextTest</test>
                <test>*.h3.RequestFramesTest</test>
              </targetTests>
              <!-- These take seconds, and would run again for each surviving mutant. -->
              <excludedTestClasses>*FuzzTest,*PropertyTest,*SimulationTest</excludedTestClasses>
              <excludedGroups>soak</excludedGroups>
              <parseSurefireConfig>false</parseSurefireConfig>
              <parseSurefireArgLine>false</parseSurefireArgLine>
              <argLine>${jvm.opens} ${jvm.unsafe} ${jvm.short} -Xmx256m</argLine>
              <!-- Most modules have none of the classes. -->
              <failWhenNoMutations>false</failWhenNoMutations>
              <outputFormats>HTML,XML</outputFormats>
            </configuration>
            <executions>
              <execution>
                <phase>test</phase>
                <goals>
                  <goal>mutationCoverage</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Source and Javadoc jars, for publishing the libraries. -->
      <id>library-jars</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <version>${source-plugin.version}</version>
            <executions>
              <execution>
                <goals>
                  <goal>jar-no-fork</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>${javadoc-plugin.version}</version>
            <configuration>
              <!-- The modules have no web site to link to. -->
              <detectOfflineLinks>false</detectOfflineLinks>
              <doclint>reference</doclint>
              <legacyMode>true</legacyMode>
              <quiet>true</quiet>
            </configuration>
            <executions>
              <execution>
                <goals>
                  <goal>jar</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <id>newer-jdk</id>
      <activation>
        <jdk>[24,)</jdk>
      </activation>
      <properties>
        <jvm.unsafe>--sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED -Dio.netty.noUnsafe=false</jvm.unsafe>
      </properties>
    </profile>
    <profile>
      <!-- Real clients, servers and processes, for .ci/run. A release tag on a method overrides the tag of its class. -->
      <id>lab</id>
      <properties>
        <test.scope>lab &amp; !(${test.releaseTags})</test.scope>
        <test.phase>integration-test</test.phase>
      </properties>
    </profile>
    <profile>
      <!-- The tests of one subject, such as -Dsubject=acme. -->
      <id>subject</id>
      <activation>
        <property>
          <name>subject</name>
        </property>
      </activation>
      <properties>
        <test.scope>(${subject}) &amp; !(${test.profileTags})</test.scope>
        <test.phase>integration-test</test.phase>
      </properties>
    </profile>
    <profile>
      <!-- The lab and all subjects. -->
      <id>full-lab</id>
      <properties>
        <test.scope>(lab | ${test.subjectTags}) &amp; !(${test.profileTags})</test.scope>
        <test.phase>integration-test</test.phase>
        <test.mostSeconds>5400</test.mostSeconds>
      </properties>
    </profile>
    <profile>
      <!-- The socket contract tests, for other transports and JDKs. -->
      <id>contract</id>
      <properties>
        <test.classes>
          ${test.root}/**/net/loop/**/*Test.java,
          ${test.root}/**/net/socket/**/*IT.java,
          ${test.root}/**/net/tls/**/*IT.java,
          ${test.root}/**/backend/upstream/**/*IT.java,
          ${test.root}/**/traffic/l4/**/*IT.java,
          ${test.root}/**/traffic/http/**/*IT.java,
          ${test.root}/**/healthcheck/probe/**/*IT.java,
          ${test.root}/**/*RelayIT.java
        </test.classes>
      </properties>
    </profile>
    <profile>
      <!-- Load needs the whole machine, and code that is compiled as in production. -->
      <id>soak</id>
      <properties>
        <test.scope>soak</test.scope>
        <test.phase>integration-test</test.phase>
        <test.forks>1</test.forks>
        <test.proxyForks>1</test.proxyForks>
        <jvm.short></jvm.short>
      </properties>
    </profile>
    <profile>
      <!-- Clusters of real nodes whose failure detectors need the whole machine. -->
      <id>recovery</id>
      <properties>
        <test.scope>recovery</test.scope>
        <test.phase>integration-test</test.phase>
        <test.forks>1</test.forks>
        <test.proxyForks>1</test.proxyForks>
      </properties>
    </profile>
    <profile>
      <!-- Seeds of the site test, for as long as millrace.test.seeds asks. -->
      <id>site</id>
      <properties>
        <test.scope>site</test.scope>
        <test.phase>integration-test</test.phase>
        <test.mostSeconds>43200</test.mostSeconds>
      </properties>
    </profile>
    <profile>
      <!-- Upgrades under load, which need the whole machine. -->
      <id>upgrade</id>
      <properties>
        <test.scope>upgrade</test.scope>
        <test.mostSeconds>3600</test.mostSeconds>
        <test.phase>integration-test</test.phase>
        <test.forks>1</test.forks>
        <test.proxyForks>1</test.proxyForks>
      </properties>
    </profile>
    <profile>
      <!-- proxy/pom.xml fetches the suites. -->
      <id>conformance</id>
      <properties>
        <test.scope>conformance</test.scope>
        <test.phase>integration-test</test.phase>
        <test.proxyForks>2</test.proxyForks>
      </properties>
    </profile>
    <profile>
      <!-- Real applications behind the files of docs/start/RECIPES.md. -->
      <id>applications</id>
      <properties>
        <test.scope>applications</test.scope>
        <test.phase>integration-test</test.phase>
        <test.proxyForks>2</test.proxyForks>
      </properties>
    </profile>
    <profile>
      <!-- Installs and runs the tarballs, the Debian package and the container image. -->
      <id>packages</id>
      <properties>
        <test.scope>packages</test.scope>
        <test.mostSeconds>3600</test.mostSeconds>
        <test.phase>integration-test</test.phase>
        <test.proxyForks>2</test.proxyForks>
      </properties>
    </profile>
    <profile>
      <!-- Runs the image and the Helm chart on a real Kubernetes node. -->
      <id>kubelet</id>
      <properties>
        <test.scope>kubelet</test.scope>
        <test.mostSeconds>3600</test.mostSeconds>
        <test.phase>integration-test</test.phase>
        <test.proxyForks>1</test.proxyForks>
      </properties>
    </profile>
    <profile>
      <!-- The checks of the benchmarks, and measurements that only report. -->
      <id>benchmarks</id>
      <properties>
        <test.scope>benchmarks</test.scope>
        <test.mostSeconds>3600</test.mostSeconds>
        <test.phase>integration-test</test.phase>
        <test.forks>1</test.forks>
        <test.proxyForks>1</test.proxyForks>
        <jvm.short></jvm.short>
      </properties>
    </profile>
  </profiles>
</project>
