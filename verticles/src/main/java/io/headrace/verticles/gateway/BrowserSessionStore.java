/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.vertx.core.http.Cookie;
import io.vertx.core.http.CookieSameSite;
import io.vertx.core.http.HttpServerRequest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Maps random session cookies to the credentials of browser users. The credentials are verified on every request, so
 * changing the password or removing the account ends the session. Confined to one event loop.
 */
final class BrowserSessionStore {
    private static final int MAX_SESSIONS = 10_000;
    private static final int TOKEN_BYTES = 32;

    /** A session expires after this long without a request. */
    private static final long IDLE_TIMEOUT_MILLIS = TimeUnit.HOURS.toMillis(12);

    private record Session(String authorization, long lastUsedMillis) {}

    private final SecureRandom random = new SecureRandom();

    /** Sessions by cookie value, least recently used first. */
    private final Map<String, Session> sessions = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Session> eldest) {
            return size() > MAX_SESSIONS
                    || System.currentTimeMillis() - eldest.getValue().lastUsedMillis() > IDLE_TIMEOUT_MILLIS;
        }
    };

    /** Includes the port, because browsers share cookies across all ports of a host. */
    private static String cookieName(HttpServerRequest request) {
        return "headrace-" + request.localAddress().port();
    }

    void begin(HttpServerRequest request, String authorization) {
        end(request);
        byte[] token = new byte[TOKEN_BYTES];
        random.nextBytes(token);
        String text = Base64.getUrlEncoder().withoutPadding().encodeToString(token);
        sessions.put(text, new Session(authorization, System.currentTimeMillis()));
        request.response().addCookie(cookie(request, text));
    }

    /** Creates a cookie that is hidden from scripts and not sent with cross-site requests. */
    private static Cookie cookie(HttpServerRequest request, String token) {
        return Cookie.cookie(cookieName(request), token)
                .setPath("/")
                .setHttpOnly(true)
                .setSecure(request.isSSL())
                .setSameSite(CookieSameSite.STRICT);
    }

    /** Returns the credentials of the request's session, or null if it has no session. */
    @Nullable
    String authorization(HttpServerRequest request) {
        Cookie cookie = request.getCookie(cookieName(request));
        Session session = cookie == null ? null : sessions.remove(cookie.getValue());
        long now = System.currentTimeMillis();
        if (session == null || now - session.lastUsedMillis > IDLE_TIMEOUT_MILLIS) {
            return null;
        }
        sessions.put(cookie.getValue(), new Session(session.authorization, now));
        return session.authorization;
    }

    void end(HttpServerRequest request) {
        Cookie cookie = request.getCookie(cookieName(request));
        if (cookie != null) {
            sessions.remove(cookie.getValue());
            request.response().addCookie(cookie(request, "").setMaxAge(0));
        }
    }
}
