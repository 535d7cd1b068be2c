/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.FailurePolicy;
import io.headrace.client.RetryPolicy;
import io.headrace.client.StreamName;
import io.headrace.codecs.flow.BudgetOwner;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.UUID;

/**
 * What workers must have in common to share a member of a reader group.
 *
 * @param group the reader group, as {@code scope/name}
 * @param onFailure {@code fail}, {@code skip}, or the dead-letter stream as {@code scope/name}
 */
public record PoolKey(
        String group, String account, long sessionTimeoutMillis, boolean keyOrder, int maxAttempts, String onFailure) {
    private static final String FAIL = "fail";
    private static final String SKIP = "skip";

    /** Returns the key of a worker with the given options. */
    public static PoolKey of(StreamName group, BudgetOwner owner, ConsumerOptions options) {
        String onFailure = options.onFailure() instanceof FailurePolicy.Skip ? SKIP : FAIL;
        return new PoolKey(
                group.toString(),
                owner.account(),
                options.sessionTimeout().toMillis(),
                options.keyOrder(),
                options.retry().maxAttempts(),
                options.onFailure() instanceof FailurePolicy.SendToDeadLetters policy
                        ? policy.stream().toString()
                        : onFailure);
    }

    ConsumerOptions consumerOptions() {
        return ConsumerOptions.defaults()
                .withSessionTimeout(Duration.ofMillis(sessionTimeoutMillis))
                .withKeyOrder(keyOrder)
                .withRetry(RetryPolicy.attempts(maxAttempts))
                .withFailurePolicy(failurePolicy());
    }

    FailurePolicy failurePolicy() {
        return switch (onFailure) {
            case FAIL -> FailurePolicy.fail();
            case SKIP -> FailurePolicy.skip();
            default -> FailurePolicy.deadLetter(StreamName.of(onFailure));
        };
    }

    /** Returns the start of the names of this key's members on all nodes. */
    String memberPrefix() {
        return "workers-"
                + digest(String.join(
                        "\n",
                        group,
                        account,
                        Long.toString(sessionTimeoutMillis),
                        Boolean.toString(keyOrder),
                        Integer.toString(maxAttempts),
                        onFailure))
                + "-";
    }

    /** Returns the name of the member on a node. After a restart, it replaces its predecessor at once. */
    String memberName(String node) {
        return memberPrefix() + digest(node);
    }

    /** Returns a short hash of a text in hexadecimal digits, which is the same on all nodes. */
    static String digest(String text) {
        return Long.toHexString(
                UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).getLeastSignificantBits() << 16 >>> 16);
    }
}
