@echo off
rem Runs queue.jar from any directory: "queue -leader -id=node01 ...", "queue status", "queue demo".
rem JAVA_HOME selects the JVM, and JAVA_TOOL_OPTIONS passes flags to it, such as -Xmx512m.
rem There are no blocks in parentheses, because paths and arguments may contain parentheses.
setlocal EnableExtensions DisableDelayedExpansion

set "queue_jar=%~dp0queue.jar"
if not exist "%queue_jar%" set "queue_jar=%~dp0target\queue.jar"
if not exist "%queue_jar%" goto no_jar

set "queue_java="
if defined JAVA_HOME set "queue_java=%JAVA_HOME:"=%\bin\java.exe"
if not defined JAVA_HOME for %%j in (java.exe) do set "queue_java=%%~$PATH:j"
if not exist "%queue_java%" goto no_java

rem A node starts with a flag or a file of flags. Short commands start faster without the optimizing compiler.
set "queue_options="
set "queue_first=%~1"
if not defined queue_first set "queue_first=-"
if "%queue_first:~0,1%"=="@" set "queue_first=-"
if "%queue_first:~0,1%"=="-" if exist "%~dp0dist\jit.options" set queue_options="@%~dp0dist\jit.options"
for %%c in (send receive peek tail list set dead requeue move purge delete status members context search find cancel errors edit release remove consumers redrive tenants outcome subscribe subscriptions unsubscribe) do if "%queue_first%"=="%%c" set "queue_options=-XX:TieredStopAtLevel=1"

"%queue_java%" %queue_options% -jar "%queue_jar%" %*
exit /b %ERRORLEVEL%

:no_jar
>&2 echo there is no queue.jar in "%~dp0" or its target directory: add the script's directory to PATH instead of copying it, or in a checkout run "mvn -q -DskipTests package" in the root directory
exit /b 1

:no_java
>&2 echo cannot find java.exe: install Java 17 or newer, or set JAVA_HOME to its location
exit /b 1
