<#-- The template of THIRD-PARTY.txt. Each key of dependencyMap is the Maven project of a library. -->
queue.jar contains the following libraries, unmodified. Maven Central has the
source code of each. In the distribution archive, the directory licenses has
the license and notice files that their jars contain.
<#list dependencyMap as entry>
<#assign library = entry.getKey()/>

${library.groupId}:${library.artifactId}:${library.version}
<#list library.licenses as license>
  ${license.name}<#if license.url??>: ${license.url}</#if>
</#list>
</#list>
