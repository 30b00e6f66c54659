/**
 * Keys and certificates: a node's identity, and whom it trusts.
 *
 * <p>Read in this order:
 *
 * <ul>
 * <li>{@code NodeTls}: the current certificates of a running node, for peer connections and for HTTPS. It reloads
 *     changed files.
 * <li>{@code TlsConnection}: one connection between two members.
 * <li>{@code MemberTrust}: decides whether a certificate belongs to a member, and explains rejections;
 *     {@code MemberName}: the cluster and id in a certificate.
 * <li>{@code Credentials}: one key with its certificates and the trusted authorities, read by {@code PemFiles} or taken
 *     from an application's SSL context.
 * <li>{@code ClientTrust} and {@code TokenFile}: the CAs and the token of a client, which {@code Reloading} keeps current.
 *     Like a node, they detect changes with {@code ReloadableFiles}.
 * <li>{@code Pem} and {@code Der}: the blocks of a PEM file, and keys in the older formats.
 * </ul>
 *
 * <p>Invariants: {@code NodeTls} only uses credentials that were validated as a whole, so a bad file changes nothing
 * ({@code ClusterOverTlsTest}); peers without a member's certificate are rejected ({@code RaftPortAuthenticationTest});
 * and a member cannot impersonate another ({@code PeerImpersonationTest}).
 */
@NullMarked
package io.raftqueue.internal.base.tls;

import org.jspecify.annotations.NullMarked;
