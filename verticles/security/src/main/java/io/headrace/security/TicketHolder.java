/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.codecs.flow.BudgetOwner;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The principal of a request or connection that has presented a {@link Ticket}. It acts in the issuer's name, so that the
 * issuer's quota applies. Thread-safe.
 */
public final class TicketHolder implements Principal {
    private final Principal issuer;
    private final String subject;
    private final Quota quota;
    private final long lastRevocation;
    private final List<TicketGrant> grants;
    private final long expiresMillis;
    private final BooleanSupplier isKeyCurrent;
    private final InstantSource clock;

    private volatile boolean hasEnded;

    TicketHolder(
            Principal issuer,
            String subject,
            Quota quota,
            long lastRevocation,
            List<TicketGrant> grants,
            long expiresMillis,
            BooleanSupplier isKeyCurrent,
            InstantSource clock) {
        this.issuer = issuer;
        this.subject = subject;
        this.quota = quota;
        this.lastRevocation = lastRevocation;
        this.grants = grants;
        this.expiresMillis = expiresMillis;
        this.isKeyCurrent = isKeyCurrent;
        this.clock = clock;
    }

    @Override
    public String id() {
        return issuer.id();
    }

    /** The holder of a ticket without a subject is identified by its address, so that it cannot use the issuer's own share. */
    @Override
    public BudgetOwner owner(String address) {
        return new BudgetOwner(
                id(), subject.isEmpty() ? BudgetOwner.ofAddress(address).subject() : subject);
    }

    @Override
    public Quota subjectQuota() {
        return quota;
    }

    @Override
    public long expiresMillis() {
        return hasEnded ? 0 : expiresMillis;
    }

    /** A level cannot express keys, so this reports only the streams that the holder may read in full. */
    @Override
    public Level levelOf(Resource resource) {
        boolean isReadable = grants.stream()
                .map(grant -> Operation.READ_STREAM.on(
                        grant.target().scope(), grant.target().name()))
                .anyMatch(read -> read.governingResource().equals(resource) && findGrant(read) != null);
        return isReadable ? issuer.levelOf(resource).intersect(Level.READ) : Level.NONE;
    }

    /** Returns the streams and tables whose deletion the listener must report to {@link #end}. */
    public List<TicketTarget> targets() {
        return grants.stream()
                .map(TicketGrant::target)
                .filter(target -> !target.id().isEmpty())
                .distinct()
                .toList();
    }

    /** Returns the error for presenting this ticket when it is no longer valid. */
    public LoginFailedException loginError(String message) {
        return new LoginFailedException(LoginFailedException.Reason.CREDENTIALS, message, id());
    }

    /** Returns whether a grant on a target {@linkplain TicketGrant#readsStreamByKey reads a stream by key}. */
    public boolean readsByKey(TicketTarget target) {
        return grants.stream().anyMatch(grant -> grant.target().equals(target) && grant.readsStreamByKey());
    }

    /** Returns the subject whose revocation the listener must report to {@link #end}. */
    public TicketSubject ticketSubject() {
        return new TicketSubject(id(), subject);
    }

    /** Returns whether a stored revocation of the subject came after this ticket; see {@link AccessService#issueTicket}. */
    public boolean isRevokedBy(long revocation) {
        return revocation > lastRevocation;
    }

    /** Makes the ticket expire. */
    public void end() {
        hasEnded = true;
    }

    /** Maps a producer ID to one that no other subject can name, and that survives the renewal of the ticket. */
    @Override
    public String producerName(String requested) {
        String qualified = id().length() + ":" + id() + requested + ":" + subject;
        return "_" + HexFormat.of().formatHex(sha256(qualified));
    }

    static byte[] sha256(String text) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }

    Principal issuer() {
        return issuer;
    }

    /** Returns a grant that covers an action, or null if there is none or the ticket has ended. */
    @Nullable
    TicketGrant findGrant(Action action) {
        for (TicketGrant grant : grants) {
            if (grant.covers(action)) {
                return !isExpired(clock) && isKeyCurrent.getAsBoolean() ? grant : null;
            }
        }
        return null;
    }
}
