/**
 * Tests of the manual: its programs are compiled and run, and its names, links and tables are checked against the
 * product. {@link io.raftqueue.pages.Page} parses the pages. The server's PagesIT runs their shell commands against the
 * jar.
 */
package io.raftqueue.pages;
