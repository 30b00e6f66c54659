/**
 * Authentication and authorization. {@code AccessControl} identifies the {@code Principal} of a request by its token,
 * checks the {@code Permission} of its route, applies rate limits and writes the audit log. {@code CsrfFilter} rejects
 * requests that another site causes in a browser.
 */
@NullMarked
package io.raftqueue.internal.http.auth;

import org.jspecify.annotations.NullMarked;
