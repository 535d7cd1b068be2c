/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.headrace.codecs.name.RoutingKeyHash;
import java.time.Duration;
import java.util.UUID;

/**
 * The agreement between clients and the segment store about which attributes expire. It depends on the ID:
 *
 * <ul>
 *   <li><b>{@linkplain #isRandom Random}</b>: a writer's event number expires once the writer is idle and its data has been truncated. A
 *       value that a client sets explicitly does not.
 *   <li><b>Ephemeral</b> (UUID version 8): the attribute expires once it is idle, however it was set.
 *   <li>All others last as long as their segment.
 * </ul>
 */
public final class AttributeLifetime {
    /** The minimum time for which an attribute is kept after it was last set. */
    public static final Duration IDLE_TIME = Duration.ofDays(14);

    /** Half of {@link #IDLE_TIME}, because the client and the server measure it with different clocks. */
    public static final Duration RESEND_TIME = IDLE_TIME.dividedBy(2);

    private static final long VERSION_MASK = 0xF000;
    private static final long NAME_BASED = 0x3000;
    private static final long RANDOM = 0x4000;
    private static final long EPHEMERAL = 0x8000;

    /** The upper half of the IDs of commit writers and of the watermark writer: "headrace" in ASCII. */
    public static final long RESERVED_PREFIX = 0x6865_6164_7261_6365L;

    /** The attribute that holds the mark of a revisioned stream. */
    public static final UUID REVISION_MARK = RoutingKeyHash.attributeId("RevisionStreamClientMark");

    private AttributeLifetime() {}

    /**
     * Returns whether an ID counts as chosen at random, and is not ephemeral. Some clients use 128 random bits, without
     * a UUID version, so this holds for every ID that cannot be a derived or well-known one.
     *
     * <p>The ID of a named producer is a name-based UUID, of which only six bits can be recognized. One in 64 IDs of 128
     * random bits has them too, and must be treated as a producer's. New kinds of derived IDs must therefore start with
     * {@link #RESERVED_PREFIX}.
     *
     * @param segment the qualified name of the attribute's segment
     */
    public static boolean isRandom(long idHigh, long idLow, String segment) {
        if ((idHigh & VERSION_MASK) == RANDOM) {
            return true;
        }
        return !isEphemeral(idHigh)
                && !isNameBased(idHigh, idLow)
                && !isMirrorWriter(idHigh, idLow, segment)
                && !isWellKnown(idHigh, idLow);
    }

    /** Returns whether the ID with these upper 64 bits is ephemeral. */
    public static boolean isEphemeral(long idHigh) {
        return (idHigh & VERSION_MASK) == EPHEMERAL;
    }

    /** Returns whether an ID has one of the two forms that numbered producers use. */
    public static boolean isProducerState(long idHigh, long idLow) {
        return isNameBased(idHigh, idLow) || (isEphemeral(idHigh) && hasStandardVariant(idLow));
    }

    /**
     * Returns a mirror's writer ID for a segment. Its upper half lets the segment store recognize the mirror. Each segment
     * needs a distinct ID, because appends do not carry the segment name.
     */
    public static UUID mirrorWriter(UUID mirror, String segment) {
        return new UUID(mirror.getMostSignificantBits(), hash(segment));
    }

    private static boolean isMirrorWriter(long idHigh, long idLow, String segment) {
        return (idHigh & VERSION_MASK) == NAME_BASED && idLow == hash(segment);
    }

    private static long hash(String segment) {
        return RoutingKeyHash.attributeId(segment).getLeastSignificantBits();
    }

    private static boolean isNameBased(long idHigh, long idLow) {
        return (idHigh & VERSION_MASK) == NAME_BASED && hasStandardVariant(idLow);
    }

    private static boolean hasStandardVariant(long idLow) {
        return idLow >>> 62 == 0b10;
    }

    private static boolean isWellKnown(long idHigh, long idLow) {
        return idHigh == RESERVED_PREFIX
                || idHigh == REVISION_MARK.getMostSignificantBits()
                || SessionAttribute.hasPrefix(idHigh)
                || hasZeroWord(idHigh)
                || hasZeroWord(idLow);
    }

    /** Recognizes the server's own attributes, and IDs that an application has made from small numbers. */
    private static boolean hasZeroWord(long half) {
        return (int) half == 0 || half >>> Integer.SIZE == 0;
    }

    /** Derives an ephemeral ID from a random or hashed one. */
    public static UUID ephemeral(UUID id) {
        return new UUID((id.getMostSignificantBits() & ~VERSION_MASK) | EPHEMERAL, id.getLeastSignificantBits());
    }

    /** Returns whether an absent attribute no longer proves that a request of this age had no effect. */
    public static boolean mayHaveExpired(long ageMillis) {
        return ageMillis > RESEND_TIME.toMillis();
    }
}
