/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.formats.ProblemException;
import io.headrace.security.AccessService;
import io.headrace.security.Level;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import io.headrace.security.SessionToken;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.Cookie;
import io.vertx.core.http.CookieSameSite;
import io.vertx.core.http.HttpServerRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Manages browser sessions, whose cookies hold a {@link SessionToken} that every node can verify. Thread-safe, so
 * that a logout applies to all event loops at once. Futures complete on the caller's event loop.
 *
 * <p>Requests check their session against the {@link LogoutStore} at most once per second. While the store is unavailable,
 * this node accepts only sessions that it has started or checked before, so that the console can show the outage.
 */
final class BrowserSessionManager {
    private static final String COOKIE_PREFIX = "headrace-";
    private static final int MAX_CACHED_SESSIONS = 10_000;
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long FIRST_CHECK_TIMEOUT_SECONDS = 20;
    private static final long RECHECK_TIMEOUT_SECONDS = 2;

    private static final long RETRY_MILLIS = 1_000;

    /** Bounds the growth of the store that one user can cause. */
    private static final int MAX_LOGINS_PER_HOUR = 1_000;

    private record SessionCookie(String name, String value, SessionToken token) {}

    static final class SessionState {
        volatile boolean verified;
        volatile boolean loggedOut;
        long checkedNanos;

        @Nullable
        Future<Void> check;

        @Nullable
        Future<Void> logout;
    }

    /** A user whose permissions end with the session. */
    record SessionUser(SessionToken token, SessionState state) implements Principal {
        void onLoggedOut() {
            state.loggedOut = true;
        }

        @Override
        public String id() {
            return token.principal().id();
        }

        @Override
        public Level levelOf(Resource resource) {
            return state.loggedOut ? Level.NONE : token.principal().levelOf(resource);
        }

        @Override
        public long expiresMillis() {
            return token.endMillis();
        }

        @Override
        public String loginVersion() {
            return token.principal().loginVersion();
        }
    }

    private final Vertx vertx;
    private final AccessService access;
    private final LogoutStore logouts;
    private final HourlyLimiter logins = new HourlyLimiter(MAX_LOGINS_PER_HOUR);

    /** Least recently used first. An evicted session must be checked again before it is accepted. */
    private final Map<UUID, SessionState> states = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<UUID, SessionState> eldest) {
            return size() > MAX_CACHED_SESSIONS;
        }
    };

    BrowserSessionManager(Vertx vertx, AccessService access, LogoutStore logouts) {
        this.vertx = vertx;
        this.access = access;
        this.logouts = logouts;
    }

    /**
     * Starts a session, replacing the request's current one.
     *
     * @throws ProblemException if the user logs in too often
     */
    void begin(HttpServerRequest request, Principal user) {
        long now = access.clock().millis();
        if (!logins.tryAcquire(user, now)) {
            throw new ProblemException(
                    429, "more than " + MAX_LOGINS_PER_HOUR + " logins in one hour; reuse the session cookie");
        }
        var unused = end(request);
        SessionToken token = access.startSession(user, now);
        stateOf(token).verified = true;
        // Browsers share cookies across the ports of a host, where unrelated servers must not overwrite each other's.
        request.response()
                .addCookie(cookie(COOKIE_PREFIX + request.localAddress().port(), token.text()));
    }

    private Future<Void> onCallerLoop(Future<Void> shared) {
        return Future.fromCompletionStage(shared.toCompletionStage(), vertx.getOrCreateContext());
    }

    /** Returns the user of the request's session, if any. Fails with {@link ProblemException} if it cannot be checked. */
    Future<Optional<Principal>> resume(HttpServerRequest request) {
        for (SessionCookie session : sessionsOf(request)) {
            SessionToken token = session.token();
            SessionState state = stateOf(token);
            if (state.loggedOut) {
                continue;
            }
            return onCallerLoop(check(token, state)).otherwiseEmpty().map(checked -> {
                if (state.loggedOut) {
                    return Optional.empty();
                }
                if (!state.verified) {
                    throw new ProblemException(503, "cannot verify the session; retry, or log in again");
                }
                if (!token.text().equals(session.value()) && !request.response().headWritten()) {
                    request.response().addCookie(cookie(session.name(), token.text()));
                }
                return Optional.of(new SessionUser(token, state));
            });
        }
        return Future.succeededFuture(Optional.empty());
    }

    private synchronized Future<Void> check(SessionToken token, SessionState state) {
        long now = System.nanoTime();
        Future<Void> check = state.check;
        if (check == null || (check.isComplete() && now - state.checkedNanos >= CHECK_INTERVAL_NANOS)) {
            Future<Void> lookup = Future.fromCompletionStage(logouts.get(token.id()), vertx.getOrCreateContext())
                    .onSuccess(end -> {
                        if (end != 0) {
                            state.loggedOut = true;
                        }
                        state.verified = true;
                    })
                    .mapEmpty();
            check = lookup.timeout(
                    state.verified ? RECHECK_TIMEOUT_SECONDS : FIRST_CHECK_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            state.check = check;
            state.checkedNanos = now;
        }
        return check;
    }

    /** Ends the request's sessions on this node immediately. The future completes when the logout is durable. */
    Future<Void> end(HttpServerRequest request) {
        List<Future<Void>> writes = new ArrayList<>();
        for (SessionCookie session : sessionsOf(request)) {
            request.response().addCookie(cookie(session.name(), "").setMaxAge(0));
            writes.add(onCallerLoop(logOut(session.token())));
        }
        return Future.all(writes).mapEmpty();
    }

    private synchronized Future<Void> logOut(SessionToken token) {
        SessionState state = stateOf(token);
        state.loggedOut = true;
        if (state.logout == null) {
            Promise<Void> stored = Promise.promise();
            state.logout = stored.future();
            storeLogout(token, stored);
        }
        return state.logout;
    }

    private void storeLogout(SessionToken token, Promise<Void> stored) {
        Future.fromCompletionStage(logouts.add(token.id(), token.endMillis()), vertx.getOrCreateContext())
                .onComplete(done -> {
                    if (done.succeeded() || access.clock().millis() > token.endMillis()) {
                        stored.complete();
                    } else {
                        vertx.setTimer(RETRY_MILLIS, timer -> storeLogout(token, stored));
                    }
                });
    }

    private synchronized SessionState stateOf(SessionToken token) {
        return states.computeIfAbsent(token.id(), id -> new SessionState());
    }

    /** Returns the valid session cookies, including those set by nodes that listen on other ports. */
    private List<SessionCookie> sessionsOf(HttpServerRequest request) {
        List<SessionCookie> sessions = new ArrayList<>();
        for (Cookie cookie : request.cookies()) {
            if (cookie.getName().startsWith(COOKIE_PREFIX)) {
                access.resumeSession(cookie.getValue(), access.clock().millis())
                        .ifPresent(
                                token -> sessions.add(new SessionCookie(cookie.getName(), cookie.getValue(), token)));
            }
        }
        return sessions;
    }

    /**
     * Creates a cookie that is hidden from scripts and not sent with cross-site requests. It is restricted to HTTPS even
     * on a plaintext listener, where a proxy terminates TLS.
     */
    private static Cookie cookie(String name, String value) {
        return Cookie.cookie(name, value)
                .setPath("/")
                .setHttpOnly(true)
                .setSecure(true)
                .setSameSite(CookieSameSite.STRICT);
    }
}
