/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.client.ClosedException;
import io.headrace.client.UnavailableException;
import io.headrace.security.AccessService;
import io.headrace.security.Action;
import io.headrace.security.AuditEvent;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Authorizer;
import io.headrace.security.LoginFailedException;
import io.headrace.security.Operation;
import io.headrace.security.Principal;
import io.headrace.verticles.net.ClientCertificateUser;
import io.headrace.verticles.net.LogLimiter;
import io.headrace.verticles.quota.QuotaManager;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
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
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates HTTP requests and submits the actions of their {@link ApiRouter} routes to the {@link Authorizer}.
 * API clients send credentials with each request. The console logs in once to create a session; the browser then sends
 * the session cookie with all requests, including event streams and WebSockets.
 *
 * <p>Long-lived requests are terminated when their permission is revoked. Confined to the gateway's event loop.
 */
public final class HttpAuthHandler {
    private static final Logger LOG = LoggerFactory.getLogger(HttpAuthHandler.class);
    private static final int LOG_LINES_PER_INTERVAL = 20;
    private static final int REVOCATION_CHECK_MILLIS = 1_000;
    private static final int QUOTA_REFILL_MILLIS = 100;
    private static final String FORBIDDEN = "permission denied";
    private static final String PRINCIPAL = HttpAuthHandler.class.getName();
    private static final String LOGIN = HttpAuthHandler.class.getName() + ".login";
    private static final String ACTION = HttpAuthHandler.class.getName() + ".action";

    /** A long-lived operation that must end when its permission is revoked. */
    private record PermissionWatch(Principal principal, Action action, Runnable onRevoked) {}

    private final AccessService access;
    private final Authorizer authorizer;
    private final QuotaManager quotas;
    private final BrowserSessionManager sessions;
    private final Set<PermissionWatch> watches = new HashSet<>();
    private final LogLimiter log = new LogLimiter(LOG, LOG_LINES_PER_INTERVAL);

    private HttpAuthHandler(AccessService access, BrowserSessionManager sessions) {
        this.sessions = sessions;
        this.access = access;
        this.authorizer = new Authorizer(access, denial -> log.warn("{}", denial));
        this.quotas = new QuotaManager(access);
    }

    /** Registers the handler. Must be called before other routes are added, on the HTTP server's event loop. */
    static HttpAuthHandler mount(Router router, Vertx vertx, AccessService access, LogoutStore logouts) {
        HttpAuthHandler auth = new HttpAuthHandler(access, new BrowserSessionManager(vertx, access, logouts));
        if (access != AccessService.OPEN) {
            router.route().handler(auth::handle);
            vertx.setPeriodic(REVOCATION_CHECK_MILLIS, timer -> auth.checkRevocations());
            vertx.setPeriodic(QUOTA_REFILL_MILLIS, timer -> auth.quotas.refill());
        }
        return auth;
    }

    boolean isEnabled() {
        return access != AccessService.OPEN;
    }

    /** Notes the action of the first route that matches a request. Runs before authentication. */
    static void onRouteMatched(RoutingContext context, Action action) {
        context.data().putIfAbsent(ACTION, action);
        context.next();
    }

    /** Runs before the handlers of a route. Authorizes its action if an overlapping route matched first. */
    static void onRouteEntered(RoutingContext context, Action action) {
        if (!action.equals(context.get(ACTION))) {
            require(context, action);
            context.put(ACTION, action);
        }
        context.next();
    }

    /** Returns the action of the request's route. */
    public static Action actionOf(RoutingContext context) {
        Action action = context.get(ACTION);
        if (action != null) {
            return action;
        }
        // Browsers send CORS preflight requests without credentials.
        return (context.request().method().equals(HttpMethod.OPTIONS) ? Operation.CONNECT : Operation.ADMINISTER)
                .onServer();
    }

    /** Returns the principal of a request. With security enabled, public routes have {@link AccessService#ANONYMOUS}. */
    public static Principal principalOf(RoutingContext context) {
        Principal principal = context.get(PRINCIPAL);
        return principal == null ? AccessService.UNRESTRICTED : principal;
    }

    /** Returns the access service that authorizes a request. */
    static AccessService access(RoutingContext context) {
        HttpAuthHandler auth = context.get(LOGIN);
        return auth == null ? AccessService.OPEN : auth.access;
    }

    /**
     * Authorizes an action that depends on the request body or stored state rather than on the path. Must be called on the
     * gateway's event loop.
     *
     * @throws ProblemException if the caller lacks the permission
     */
    public static void require(RoutingContext context, Action action) {
        HttpAuthHandler auth = context.get(LOGIN);
        if (auth != null) {
            auth.require(originOf(context), principalOf(context), requestName(context), action);
        }
    }

    /**
     * Authorizes an action. Denials are logged and audited.
     *
     * @throws ProblemException if the principal lacks the permission
     */
    public void require(Origin origin, Principal principal, String request, Action action) {
        if (!authorizer.authorize(origin, principal, request, action)) {
            throw new ProblemException(403, FORBIDDEN);
        }
    }

    /** See {@link Authorizer#isAllowed(Principal, Action)}. */
    boolean isAllowed(Principal principal, Action action) {
        return authorizer.isAllowed(principal, action);
    }

    private static String requestName(RoutingContext context) {
        return context.request().method() + " " + context.normalizedPath();
    }

    /**
     * Audits the route's action once it succeeds or its outcome is in doubt, even if the client has disconnected.
     *
     * @return the given future
     */
    public static <T> Future<T> auditChange(RoutingContext context, Future<T> change) {
        return auditChange(context, actionOf(context), change);
    }

    /** Audits an action whose target is named in the request body. */
    public static <T> Future<T> auditChange(RoutingContext context, Action action, Future<T> change) {
        return auditChange(context, action, change, result -> true);
    }

    /** Audits a request that may succeed without changing anything, as determined by {@code hasChanged}. */
    public static <T> Future<T> auditChange(
            RoutingContext context, Action action, Future<T> change, Predicate<T> hasChanged) {
        HttpAuthHandler auth = context.get(LOGIN);
        if (auth == null) {
            return change;
        }
        Origin origin = originOf(context);
        Principal principal = principalOf(context);
        return change.onComplete(done -> {
            if (done.succeeded() && hasChanged.test(done.result())) {
                auth.authorizer.recordChange(origin, principal, action);
            } else if (done.failed() && isOutcomeUnknown(done.cause())) {
                auth.authorizer.recordInDoubt(origin, principal, action);
            }
        });
    }

    private static boolean isOutcomeUnknown(Throwable cause) {
        return cause instanceof ProblemException problem
                ? problem.status() == 503 || problem.status() == 504
                : cause instanceof UnavailableException || cause instanceof ClosedException;
    }

    private static Origin originOf(RoutingContext context) {
        return new Origin(
                Origin.HTTP, String.valueOf(context.request().remoteAddress().hostAddress()));
    }

    private void handle(RoutingContext context) {
        HttpServerRequest request = context.request();
        context.put(LOGIN, this).put(PRINCIPAL, AccessService.ANONYMOUS);
        if (actionOf(context).operation().isPublic()) {
            context.next();
            return;
        }
        CompletableFuture<Principal> authentication =
                authenticateRequest(request).toCompletableFuture();
        if (authentication.isDone()) {
            authorize(context, authentication);
            return;
        }
        request.pause();
        Context loop = context.vertx().getOrCreateContext();
        var unused = authentication.whenComplete((principal, failure) -> loop.runOnContext(nothing -> {
            request.resume();
            if (!isResponseEnded(context)) {
                authorize(context, authentication);
            }
        }));
    }

    /**
     * Starts a browser session. If the credentials are invalid, fails with {@link ProblemException} and has no effect.
     */
    Future<Principal> startSession(RoutingContext context, String user, String password) {
        if (access == AccessService.OPEN) {
            return Future.succeededFuture(AccessService.UNRESTRICTED);
        }
        String authorization =
                "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
        return authenticate(context, authorization).map(principal -> {
            sessions.begin(context.request(), principal);
            access.audit().add(AuditEvent.login(originOf(context), principal));
            return principal;
        });
    }

    /**
     * Identifies the caller of a public endpoint. The result is {@link AccessService#ANONYMOUS} if the request has no
     * credentials.
     */
    Future<Principal> identify(RoutingContext context) {
        if (access == AccessService.OPEN) {
            return Future.succeededFuture(AccessService.UNRESTRICTED);
        }
        String authorization = context.request().getHeader(HttpHeaders.AUTHORIZATION);
        // A session that cannot be verified counts as none, so that the console shows its login form.
        return authorization == null
                ? sessions.resume(context.request())
                        .map(user -> user.orElse(AccessService.ANONYMOUS))
                        .otherwise(AccessService.ANONYMOUS)
                : authenticate(context, authorization);
    }

    private Future<Principal> authenticate(RoutingContext context, String authorization) {
        Context loop = context.vertx().getOrCreateContext();
        Promise<Principal> done = Promise.promise();
        var unused = access.authenticate(authorization)
                .whenComplete((principal, failure) -> loop.runOnContext(nothing -> {
                    if (isResponseEnded(context)) {
                        done.fail(new ProblemException(503, "login timed out"));
                    } else if (failure == null) {
                        done.complete(principal);
                    } else {
                        done.fail(handleLoginFailure(
                                context, failure instanceof CompletionException ? failure.getCause() : failure));
                    }
                }));
        return done.future();
    }

    /** Returns whether the request has timed out or the client has disconnected. */
    private static boolean isResponseEnded(RoutingContext context) {
        return context.response().ended() || context.response().closed();
    }

    /** Authenticates by Authorization header, session cookie or client certificate, in that order of precedence. */
    private CompletionStage<Principal> authenticateRequest(HttpServerRequest request) {
        String header = request.getHeader(HttpHeaders.AUTHORIZATION);
        String certificateUser = ClientCertificateUser.resolve(request.connection(), access);
        if (header != null) {
            return access.authenticate(header, certificateUser);
        }
        return sessions.resume(request)
                .toCompletionStage()
                .thenCompose(user -> user.isPresent()
                        ? CompletableFuture.completedFuture(user.get())
                        : access.authenticate(null, certificateUser));
    }

    /** Ends the request's session, if any. */
    Future<Void> endSession(RoutingContext context) {
        return sessions.end(context.request());
    }

    private void authorize(RoutingContext context, CompletableFuture<Principal> authentication) {
        Principal principal;
        try {
            principal = authentication.join();
        } catch (CompletionException e) {
            reject(context, e.getCause());
            return;
        }
        access.audit().add(AuditEvent.login(originOf(context), principal));
        Channel connection = Channels.of(context.request().connection());
        String quotaError = quotas.admit(connection, principal.id());
        if (!quotaError.isEmpty()) {
            HttpResponses.problem(context.request(), 429, quotaError);
            return;
        }
        Action action = actionOf(context);
        if (authorizer.authorize(originOf(context), principal, requestName(context), action)) {
            context.put(PRINCIPAL, principal);
            Runnable cancelWatch = watch(
                    principal, action, () -> context.request().connection().close());
            context.addEndHandler(done -> cancelWatch.run());
            continueWhenPermitted(
                    context,
                    QuotaManager.awaitInbound(connection).compose(granted -> QuotaManager.awaitOutbound(connection)));
        } else {
            HttpResponses.problem(context.request(), 403, FORBIDDEN);
        }
    }

    private static void continueWhenPermitted(RoutingContext context, Future<Void> permit) {
        if (permit.isComplete()) {
            context.next();
            return;
        }
        context.request().pause();
        permit.onComplete(granted -> {
            context.request().resume();
            if (!isResponseEnded(context)) {
                context.next();
            }
        });
    }

    private void reject(RoutingContext context, @Nullable Throwable cause) {
        ProblemException problem = handleLoginFailure(context, cause);
        HttpResponses.problem(context.request(), problem.status(), String.valueOf(problem.getMessage()));
    }

    /** Records a failed login and returns the error to send to the client. */
    private ProblemException handleLoginFailure(RoutingContext context, @Nullable Throwable cause) {
        if (cause instanceof ProblemException problem) {
            return problem;
        }
        if (!(cause instanceof LoginFailedException rejection)) {
            LOG.error("Unexpected error during authentication", cause);
            return new ProblemException(500, "internal error");
        }
        String message = String.valueOf(rejection.getMessage());
        if (rejection.reason() == LoginFailedException.Reason.BUSY) {
            return new ProblemException(503, message);
        }
        log.warn("Authentication failed for {} {}: {}", context.request().method(), context.normalizedPath(), message);
        access.audit().add(AuditEvent.loginFailed(originOf(context), rejection.user(), message));
        // A Basic challenge would open the browser's own login dialog on top of the console's form.
        boolean isScriptRequest = "empty".equals(context.request().getHeader("Sec-Fetch-Dest"));
        context.response()
                .putHeader(
                        "WWW-Authenticate",
                        isScriptRequest ? "Session realm=\"Headrace\"" : "Basic realm=\"Headrace\", charset=\"UTF-8\"");
        return new ProblemException(401, message);
    }

    /**
     * Runs {@code onRevoked} when the principal may no longer perform the action.
     *
     * @return a callback that cancels the watch; run it when the operation ends normally
     */
    public Runnable watch(Principal principal, Action action, Runnable onRevoked) {
        // WebSocket upgrades require no permission and never end, so their watch would leak.
        if (access == AccessService.OPEN || !action.operation().requiresPermission()) {
            return () -> {};
        }
        PermissionWatch entry = new PermissionWatch(principal, action, onRevoked);
        watches.add(entry);
        return () -> watches.remove(entry);
    }

    private void checkRevocations() {
        for (PermissionWatch entry : List.copyOf(watches)) {
            if (!isAllowed(entry.principal(), entry.action())) {
                watches.remove(entry);
                entry.onRevoked().run();
            }
        }
    }
}
