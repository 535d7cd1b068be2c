/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import io.netty.util.NetUtil;
import java.util.Arrays;

/**
 * The client to which a reservation in a {@link ByteBudget} is charged. Accounts share a budget, and the subjects of an
 * account share its part.
 *
 * @param account the ID of a principal, or {@link #ANONYMOUS} for all clients that have not logged in
 * @param subject the subject of a ticket, the address of an anonymous client, or an empty string for the account itself
 */
public record BudgetOwner(String account, String subject) {

    /** The account of clients that are known only by their address. */
    public static final String ANONYMOUS = "anonymous";

    /** Returns the owner of the requests that an account makes with its own credentials. */
    public static BudgetOwner ofAccount(String account) {
        return new BudgetOwner(account, "");
    }

    /**
     * Returns the owner of requests without credentials from a network address, which excludes the port. IPv6
     * addresses in one /64 network have one owner, because a single host can use all of them.
     */
    public static BudgetOwner ofAddress(String address) {
        byte[] bytes = address.indexOf(':') < 0 ? null : NetUtil.createByteArrayFromIpAddressString(address);
        if (bytes == null) {
            return new BudgetOwner(ANONYMOUS, address);
        }
        Arrays.fill(bytes, bytes.length / 2, bytes.length, (byte) 0);
        return new BudgetOwner(ANONYMOUS, NetUtil.bytesToIpAddress(bytes) + "/64");
    }

    /** Returns the name for messages, such as {@code user:site/ann} or {@code anonymous/192.0.2.1}. */
    @Override
    public String toString() {
        return subject.isEmpty() ? account : account + "/" + subject;
    }
}
