/** The jar as users start it: flags, the script, JMX, signals, and the manual's commands. */
package io.raftqueue.system.launcher;
