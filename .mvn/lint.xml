<?xml version="1.0" encoding="UTF-8"?>
<!--
  Static checks for one module, called by the profile "lint" of pom.xml: Error Prone on source and tests, NullAway on source.
  The files in released-sources.txt predate the checks and are left out. Never add a file to that list.

  This is a second javac run because the Maven compiler plugin cannot read its exclusions from a file.
-->
<project name="lint">
  <dirname property="lint.config" file="${ant.file.lint}"/>
  <dirname property="lint.root" file="${lint.config}"/>
  <basename property="lint.module" file="${project.build.directory}/.."/>
  <property name="lint.output" value="${project.build.directory}/lint"/>
  <!-- The example plug-in is no module. It is checked with the proxy, whose class paths have all that it needs. -->
  <condition property="lint.example" value="examples/plugin" else="${lint.module}">
    <equals arg1="${lint.module}" arg2="proxy"/>
  </condition>

  <macrodef name="error-prone">
    <attribute name="sources"/>
    <attribute name="classpathref"/>
    <attribute name="nullaway"/>
    <sequential>
      <truncate file="${lint.output}/@{sources}-findings.txt"/>
      <!-- The source path is for the example's test, whose classes Maven has not compiled. -->
      <javac srcdir="${lint.root}" sourcepath="${lint.root}/examples/plugin/src/main/java"
             includes="${lint.module}/src/@{sources}/java/**/*.java,${lint.example}/src/@{sources}/java/**/*.java"
             excludesfile="${lint.config}/released-sources.txt" destdir="${lint.output}" classpathref="@{classpathref}"
             release="${maven.compiler.release}" encoding="UTF-8" fork="true" includeantruntime="false" createmissingpackageinfoclass="false"
             failonerror="false" errorproperty="lint.@{sources}.failed">
        <compilerarg line="-J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC"/>
        <!-- javac starts with a heap of 8 MB. A large one saves a fifth of the time. Only Linux has the last option. -->
        <compilerarg line="-J-Xms768m -J-XX:+IgnoreUnrecognizedVMOptions -J-XX:+UseTransparentHugePages"/>
        <compilerarg line="-J--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED"/>
        <compilerarg line="-J--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED"/>
        <compilerarg line="-J--add-exports=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED"/>
        <compilerarg line="-J--add-exports=jdk.compiler/com.sun.tools.javac.model=ALL-UNNAMED"/>
        <compilerarg line="-J--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED"/>
        <compilerarg line="-J--add-exports=jdk.compiler/com.sun.tools.javac.processing=ALL-UNNAMED"/>
        <compilerarg line="-J--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED"/>
        <compilerarg line="-J--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED"/>
        <compilerarg line="-J--add-opens=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED"/>
        <compilerarg line="-J--add-opens=jdk.compiler/com.sun.tools.javac.comp=ALL-UNNAMED"/>
        <compilerarg line="-Werror -proc:none -implicit:none -Xprefer:source -XDcompilePolicy=simple --should-stop=ifError=FLOW"/>
        <compilerarg value="-Xstdout"/>
        <compilerarg file="${lint.output}/@{sources}-findings.txt"/>
        <compilerarg value="-processorpath"/>
        <compilerarg pathref="maven.plugin.classpath"/>
        <!-- The three that are off only ask for another syntax. -->
        <compilerarg value="-Xplugin:ErrorProne -Xep:UnnamedVariable:OFF -Xep:IfChainToSwitch:OFF -Xep:InlineFormatString:OFF -Xep:NullAway:@{nullaway} -XepOpt:NullAway:OnlyNullMarked=true"/>
      </javac>
      <!-- In the failure message, so that a quiet build shows the findings too. -->
      <loadfile property="lint.@{sources}.findings" srcfile="${lint.output}/@{sources}-findings.txt" quiet="true"/>
      <fail if="lint.@{sources}.failed" message="Static checks failed:${line.separator}${lint.@{sources}.findings}"/>
    </sequential>
  </macrodef>

  <target name="check">
    <!-- NullAway skips a class without @NullMarked, so the annotation is required. -->
    <fileset id="unmarked" dir="${lint.root}" includes="${lint.module}/src/main/java/**/*.java" excludes="**/package-info.java"
             excludesfile="${lint.config}/released-sources.txt">
      <or>
        <not>
          <containsregexp expression="^@NullMarked\b"/>
        </not>
        <contains text="NullUnmarked"/>
      </or>
    </fileset>
    <fail message="New source classes need @NullMarked and no @NullUnmarked: ${toString:unmarked}">
      <condition>
        <resourcecount refid="unmarked" when="greater" count="0"/>
      </condition>
    </fail>
    <mkdir dir="${lint.output}"/>
    <parallel>
      <error-prone sources="main" classpathref="maven.compile.classpath" nullaway="ERROR"/>
      <error-prone sources="test" classpathref="maven.test.classpath" nullaway="OFF"/>
    </parallel>
  </target>
</project>
