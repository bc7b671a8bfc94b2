package io.millrace.proxy.lab.packages;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The manual's Spring Boot application, built into an executable jar. */
record SpringBootProject(PrivateRepository repository, Path directory, String bootVersion) {
    private static final String PAGE = "EMBEDDING.md";
    private static final String POM = """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <parent>
                <groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId>
                <version>%s</version>
              </parent>
              <groupId>com.example</groupId><artifactId>gateway</artifactId><version>1.0</version>
              %s
              <dependencies>
                <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-json</artifactId></dependency>
                %s
              </dependencies>
              <build><plugins><plugin>
                <groupId>org.springframework.boot</groupId><artifactId>spring-boot-maven-plugin</artifactId>
              </plugin></plugins></build>
            </project>
            """;

    /** Builds and starts it, without these elements of the manual. */
    ChildProcess start(String... omitted) throws IOException, InterruptedException {
        String properties = CodeBlocks.containing(PAGE, "xml", "<properties>");
        for (String element : omitted) {
            properties = properties.replaceFirst("(?s)<" + element + ">.*</" + element + ">", "");
        }
        Files.writeString(
                directory.resolve("pom.xml"), POM.formatted(bootVersion, properties, CodeBlocks.first(PAGE, "xml")));
        Path sources = Files.createDirectories(directory.resolve("src/main/java/com/example"));
        Files.writeString(sources.resolve("Gateway.java"), CodeBlocks.containing(PAGE, "java", "class Gateway"));
        repository.run(directory, "rm -rf target; mvn package");
        return Shell.HOST.start(
                "cd \"$1\"; exec \"$2/bin/java\" -XX:TieredStopAtLevel=1 -jar target/gateway-1.0.jar",
                directory,
                System.getProperty("java.home"));
    }
}
