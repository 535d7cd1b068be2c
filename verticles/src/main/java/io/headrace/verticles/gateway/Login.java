/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.client.ClosedException;
import io.headrace.client.UnavailableException;
import io.headrace.security.Access;
import io.headrace.security.AuditEvent;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Level;
import io.headrace.security.Permission;
import io.headrace.security.Principal;
import io.headrace.security.RefusedException;
import io.headrace.security.Resource;
import io.headrace.verticles.net.CertifiedUser;
import io.headrace.verticles.net.Channels;
import io.headrace.verticles.net.LogLimiter;
import io.headrace.verticles.quota.Shares;
import io.netty.channel.Channel;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates and authorizes HTTP requests before any other route handles them. API clients send credentials with
 * each request. The console logs in once to create a session; the browser then sends the session cookie with all
 * requests, including event streams and WebSockets.
 *
 * <p>Long-lived requests are terminated when their permission is revoked. Confined to the gateway's event loop.
 */
public final class Login {
    private static final Logger LOG = LoggerFactory.getLogger(Login.class);
    private static final int LOG_LINES_PER_INTERVAL = 20;
    private static final int CHECK_MILLIS = 1_000;
    private static final int TURN_MILLIS = 100;
    private static final String FORBIDDEN = "permission denied";
    private static final String PRINCIPAL = Login.class.getName();
    private static final String LOGIN = Login.class.getName() + ".login";

    /** A long-lived operation that must end when its permission is revoked. */
    private record Lasting(Principal principal, Permission permission, Runnable end) {}

    private final Access access;
    private final Shares shares;
    private final Sessions sessions = new Sessions();
    private final Set<Lasting> lasting = new HashSet<>();
    private final LogLimiter log = new LogLimiter(LOG, LOG_LINES_PER_INTERVAL);

    private Login(Access access) {
        this.access = access;
        this.shares = new Shares(access);
    }

    /** Registers the handler. Must be called before other routes are added, on the HTTP server's event loop. */
    public static Login mount(Router router, Vertx vertx, Access access) {
        Login login = new Login(access);
        if (access != Access.OPEN) {
            router.route().handler(login::check);
            vertx.setPeriodic(CHECK_MILLIS, timer -> login.endWhatIsOver());
            vertx.setPeriodic(TURN_MILLIS, timer -> login.shares.refill());
        }
        return login;
    }

    /** Returns the principal of a request. */
    public static Principal of(RoutingContext context) {
        Principal principal = context.get(PRINCIPAL);
        return principal == null ? Access.ANYBODY : principal;
    }

    /** Returns the access service that authorizes a request. */
    static Access access(RoutingContext context) {
        Login login = context.get(LOGIN);
        return login == null ? Access.OPEN : login.access;
    }

    /**
     * Checks a permission that depends on the request body or target rather than on the path. Must be called on the
     * gateway's event loop.
     *
     * @throws ProblemException if the caller lacks the permission
     */
    public static void require(RoutingContext context, Permission needed) {
        Login login = context.get(LOGIN);
        if (login != null) {
            login.require(from(context), of(context), operation(context), needed);
        }
    }

    /**
     * Checks a permission. Denials are logged and audited.
     *
     * @throws ProblemException if the principal lacks the permission
     */
    public void require(Origin from, Principal by, String operation, Permission needed) {
        if (!needed.isOf(by)) {
            refused(from, by, operation, needed);
            throw new ProblemException(403, FORBIDDEN);
        }
    }

    /** See {@link Access#readersNeed}. */
    public Level readersNeed() {
        return access.readersNeed();
    }

    private static String operation(RoutingContext context) {
        return context.request().method() + " " + context.normalizedPath();
    }

    /**
     * Audits a change once it succeeds or its outcome is in doubt, even if the client has disconnected.
     *
     * @param procedure the name of the equivalent controller procedure
     * @return the given future
     */
    public static <T> Future<T> changes(RoutingContext context, String procedure, Resource resource, Future<T> change) {
        return changes(context, procedure, resource, change, result -> true);
    }

    /** Audits a request that may succeed without changing anything, as determined by {@code hasChanged}. */
    public static <T> Future<T> changes(
            RoutingContext context, String procedure, Resource resource, Future<T> change, Predicate<T> hasChanged) {
        Login login = context.get(LOGIN);
        if (login == null) {
            return change;
        }
        AuditEvent event = AuditEvent.changed(from(context), of(context), procedure, resource);
        return change.onComplete(done -> {
            if (done.succeeded() && hasChanged.test(done.result())) {
                login.access.audit().add(event);
            } else if (done.failed() && isUnanswered(done.cause())) {
                login.access.audit().add(event.inDoubt());
            }
        });
    }

    private static boolean isUnanswered(Throwable cause) {
        return cause instanceof ProblemException problem
                ? problem.status() == 503 || problem.status() == 504
                : cause instanceof UnavailableException || cause instanceof ClosedException;
    }

    private static Origin from(RoutingContext context) {
        return new Origin(
                Origin.HTTP, String.valueOf(context.request().remoteAddress().hostAddress()));
    }

    private void check(RoutingContext context) {
        HttpServerRequest request = context.request();
        HttpNeeds needs = HttpNeeds.of(request.method(), context.normalizedPath());
        context.put(LOGIN, this);
        if (needs.isOpen()) {
            context.next();
            return;
        }
        CompletableFuture<Principal> found = access.logIn(
                        authorization(request), CertifiedUser.of(request.connection(), access))
                .toCompletableFuture();
        if (found.isDone()) {
            loggedIn(context, needs, found);
            return;
        }
        request.pause();
        Context loop = context.vertx().getOrCreateContext();
        var unused = found.whenComplete((principal, failure) -> loop.runOnContext(nothing -> {
            request.resume();
            if (!isTooLate(context)) {
                loggedIn(context, needs, found);
            }
        }));
    }

    /**
     * Starts a browser session. If the credentials are invalid, fails with {@link ProblemException} and has no effect.
     */
    Future<Principal> begin(RoutingContext context, String user, String password) {
        if (access == Access.OPEN) {
            return Future.succeededFuture(Access.ANYBODY);
        }
        String authorization =
                "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
        return logIn(context, authorization).onSuccess(principal -> {
            sessions.begin(context.request(), authorization);
            access.audit().add(AuditEvent.login(from(context), principal));
        });
    }

    /**
     * Identifies the caller of a public endpoint. The result is {@link Access#NOBODY} if the request has no
     * credentials.
     */
    Future<Principal> who(RoutingContext context) {
        if (access == Access.OPEN) {
            return Future.succeededFuture(Access.ANYBODY);
        }
        String authorization = authorization(context.request());
        return authorization == null ? Future.succeededFuture(Access.NOBODY) : logIn(context, authorization);
    }

    private Future<Principal> logIn(RoutingContext context, String authorization) {
        Context loop = context.vertx().getOrCreateContext();
        Promise<Principal> done = Promise.promise();
        var unused = access.logIn(authorization)
                .whenComplete((principal, failure) -> loop.runOnContext(nothing -> {
                    if (isTooLate(context)) {
                        done.fail(new ProblemException(503, "login timed out"));
                    } else if (failure == null) {
                        done.complete(principal);
                    } else {
                        done.fail(problem(
                                context, failure instanceof CompletionException ? failure.getCause() : failure));
                    }
                }));
        return done.future();
    }

    /** Returns whether the request has timed out or the client has disconnected. */
    private static boolean isTooLate(RoutingContext context) {
        return context.response().ended() || context.response().closed();
    }

    private @Nullable String authorization(HttpServerRequest request) {
        String header = request.getHeader(HttpHeaders.AUTHORIZATION);
        return header != null ? header : sessions.authorization(request);
    }

    /** Ends the request's session, if any. */
    void end(RoutingContext context) {
        sessions.end(context.request());
    }

    private void loggedIn(RoutingContext context, HttpNeeds needs, CompletableFuture<Principal> found) {
        Principal principal;
        try {
            principal = found.join();
        } catch (CompletionException e) {
            refuse(context, e.getCause());
            return;
        }
        access.audit().add(AuditEvent.login(from(context), principal));
        Channel connection = Channels.of(context.request().connection());
        String tooMany = shares.admit(connection, principal.id());
        if (!tooMany.isEmpty()) {
            HttpAnswers.problem(context.request(), 429, tooMany);
            return;
        }
        Permission needed = needs.permission();
        if (needed.isOf(principal)) {
            context.put(PRINCIPAL, principal);
            Runnable ended = watch(
                    principal, needed, () -> context.request().connection().close());
            context.addEndHandler(done -> ended.run());
            whenPermitted(context, Shares.awaitIn(connection).compose(granted -> Shares.awaitOut(connection)));
        } else {
            refused(from(context), principal, operation(context), needed);
            HttpAnswers.problem(context.request(), 403, FORBIDDEN);
        }
    }

    private static void whenPermitted(RoutingContext context, Future<Void> permit) {
        if (permit.isComplete()) {
            context.next();
            return;
        }
        context.request().pause();
        permit.onComplete(granted -> {
            context.request().resume();
            if (!isTooLate(context)) {
                context.next();
            }
        });
    }

    private void refused(Origin from, Principal by, String operation, Permission needed) {
        log.warn(
                "Authorization failed for {} on {}: requires {}, has {}",
                by.id(),
                operation,
                needed,
                by.levelOf(needed.resource()));
        access.audit().add(AuditEvent.refused(from, by, operation, needed));
    }

    private void refuse(RoutingContext context, @Nullable Throwable cause) {
        ProblemException problem = problem(context, cause);
        HttpAnswers.problem(context.request(), problem.status(), String.valueOf(problem.getMessage()));
    }

    /** Records a failed login and returns the error to send to the client. */
    private ProblemException problem(RoutingContext context, @Nullable Throwable cause) {
        if (!(cause instanceof RefusedException refused)) {
            LOG.error("Unexpected error during authentication", cause);
            return new ProblemException(500, "internal error");
        }
        String message = String.valueOf(refused.getMessage());
        if (refused.reason() == RefusedException.Reason.BUSY) {
            return new ProblemException(503, message);
        }
        log.warn("Authentication failed for {} {}: {}", context.request().method(), context.normalizedPath(), message);
        access.audit().add(AuditEvent.loginRefused(from(context), refused.user(), message));
        // A Basic challenge would open the browser's own login dialog on top of the console's form.
        boolean isPage = "empty".equals(context.request().getHeader("Sec-Fetch-Dest"));
        context.response()
                .putHeader(
                        "WWW-Authenticate",
                        isPage ? "Session realm=\"Headrace\"" : "Basic realm=\"Headrace\", charset=\"UTF-8\"");
        return new ProblemException(401, message);
    }

    /**
     * Runs {@code end} when the permission is revoked.
     *
     * @return a callback that cancels the watch; run it when the operation ends normally
     */
    public Runnable watch(Principal principal, Permission permission, Runnable end) {
        // Level NONE cannot be revoked. WebSocket upgrades require only NONE and never end, so their watch would leak.
        if (access == Access.OPEN || permission.level() == Level.NONE) {
            return () -> {};
        }
        Lasting entry = new Lasting(principal, permission, end);
        lasting.add(entry);
        return () -> lasting.remove(entry);
    }

    private void endWhatIsOver() {
        for (Lasting entry : List.copyOf(lasting)) {
            if (!entry.permission().isOf(entry.principal())) {
                lasting.remove(entry);
                entry.end().run();
            }
        }
    }
}
