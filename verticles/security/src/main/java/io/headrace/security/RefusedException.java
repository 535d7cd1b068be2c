/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

/** Somebody could not log in. The message may be told to him: it says no more than he may know. */
public final class RefusedException extends Exception {
    private static final long serialVersionUID = 1;

    /** Why. */
    public enum Reason {
        /** Credentials are missing or wrong. Another try with the same ones has the same outcome. */
        CREDENTIALS,
        /** Too many log in now, or an identity provider does not answer: another try later may work. */
        BUSY
    }

    private final Reason reason;
    private final String user;

    RefusedException(Reason reason, String message) {
        this(reason, message, Access.NOBODY.id());
    }

    RefusedException(Reason reason, String message, String user) {
        super(message, null, false, false);
        this.reason = reason;
        this.user = user;
    }

    public Reason reason() {
        return reason;
    }

    /**
     * As whom he wanted to log in, for the audit trail: that of {@link Access#NOBODY} if there is no such user. Some type their
     * password where their name belongs.
     */
    public String user() {
        return user;
    }
}
