/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.client.ClosedException;
import io.headrace.client.StreamCreator;
import io.headrace.client.UnavailableException;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.record.KeySelection;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.formats.ProblemException;
import io.headrace.platform.LogLimiter;
import io.headrace.security.AccessService;
import io.headrace.security.Action;
import io.headrace.security.AuditEvent;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Authorizer;
import io.headrace.security.LoginFailedException;
import io.headrace.security.Operation;
import io.headrace.security.Principal;
import io.headrace.security.Ticket;
import io.headrace.security.TicketHolder;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.net.ClientAddressResolver;
import io.headrace.verticles.net.ClientCertificateUser;
import io.headrace.verticles.net.ConnectionLimiter;
import io.headrace.verticles.quota.AppendStreamCreator;
import io.headrace.verticles.quota.QuotaManager;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates HTTP requests and submits the actions of their {@link ApiRouter} routes to the {@link Authorizer}.
 * API clients send credentials with each request. The console logs in once to create a session; the browser then sends
 * the session cookie with all requests, including event streams and WebSockets.
 *
 * <p>Long-lived requests are terminated when their permission is revoked or their credentials expire. Confined to
 * the event loop of one gateway instance.
 */
public final class HttpAuthHandler {
    private static final Logger LOG = LoggerFactory.getLogger(HttpAuthHandler.class);
    static final String BEARER = "Bearer ";
    private static final String EVENT_STREAM = "text/event-stream";
    private static final int QUOTA_REFILL_MILLIS = 100;
    private static final String FORBIDDEN = "permission denied";
    private static final String PRINCIPAL = HttpAuthHandler.class.getName();
    private static final String LOGIN = HttpAuthHandler.class.getName() + ".login";
    private static final String ACTION = HttpAuthHandler.class.getName() + ".action";
    private static final String ORIGIN = HttpAuthHandler.class.getName() + ".origin";

    private final AccessService access;
    private final Authorizer authorizer;
    private final QuotaManager quotas;
    private final BrowserSessionManager sessions;
    private final PermissionWatcher watcher;
    private final LogoutMonitor logouts;
    private final RequestAdmission admission;
    private final LogLimiter log;
    private @Nullable AppendStreamCreator streamCreator;
    private @Nullable TicketTargetMonitor ticketTargets;

    private HttpAuthHandler(Context loop, GatewaySecurity security, RequestAdmission admission) {
        this.sessions = security.sessions;
        this.access = security.access;
        this.authorizer = security.authorizer;
        this.quotas = security.quotas;
        this.log = security.log;
        this.admission = admission;
        this.logouts = new LogoutMonitor(loop, security);
        this.watcher = new PermissionWatcher(access);
        watcher.addMonitor(logouts);
    }

    /** Registers the handler. Must be called before other routes are added, on the HTTP server's event loop. */
    static HttpAuthHandler mount(Router router, Vertx vertx, GatewaySecurity security, RequestAdmission admission) {
        HttpAuthHandler auth = new HttpAuthHandler(vertx.getOrCreateContext(), security, admission);
        if (auth.isEnabled()) {
            router.route().handler(auth::handle);
            vertx.setPeriodic(PermissionWatcher.TICK_MILLIS, timer -> auth.watcher.tick());
            vertx.setPeriodic(QUOTA_REFILL_MILLIS, timer -> auth.quotas.refill());
        } else {
            router.route().handler(auth::continueAnonymously);
        }
        return auth;
    }

    /** Returns whether clients must authenticate. */
    @SuppressWarnings("ReferenceEquality")
    public boolean isEnabled() {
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
        // Probes and monitoring must work on a full listener, and must not displace a user.
        if (action.operation().isPublic() || action.operation() == Operation.MONITOR) {
            context.next();
        } else {
            admitConnection(context);
        }
    }

    /** Returns the action of the request's route. */
    public static Action actionOf(RoutingContext context) {
        Action action = context.get(ACTION);
        return action == null ? Operation.ADMINISTER.onServer() : action;
    }

    /** Returns the principal of a request. With security enabled, public routes have {@link AccessService#ANONYMOUS}. */
    public static Principal principalOf(RoutingContext context) {
        Principal principal = context.get(PRINCIPAL);
        return principal == null ? AccessService.UNRESTRICTED : principal;
    }

    /** Returns the owner of the capacity that a request uses. */
    public static BudgetOwner ownerOf(RoutingContext context) {
        return principalOf(context).owner(originOf(context).address());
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
            throw new ProblemException(403, denialMessage(principal));
        }
    }

    private static String denialMessage(Principal principal) {
        return principal instanceof TicketHolder
                ? FORBIDDEN + "; the ticket and its issuer must allow this operation, and the request must name"
                        + " only keys that the ticket covers"
                : FORBIDDEN;
    }

    /**
     * Authorizes the action of a {@linkplain ApiRouter#keyed keyed} route for the keys that its handler is about to use.
     *
     * @throws ProblemException if the caller may not use all of them
     */
    public static void requireKeys(RoutingContext context, KeySelection keys) {
        if (Authorizer.dependsOnKeys(principalOf(context))) {
            require(context, actionOf(context).withKeys(keys));
        }
    }

    /** Returns whether the principal's credentials have expired. */
    public boolean isExpired(Principal principal) {
        return principal.isExpired(access.clock());
    }

    /** See {@link Authorizer#isAllowed(Principal, Action)}. */
    public boolean isAllowed(Principal principal, Action action) {
        return authorizer.isAllowed(principal, action);
    }

    void enableTickets(TicketTargetMonitor targets) {
        ticketTargets = targets;
        watcher.addMonitor(targets);
    }

    LogoutMonitor logouts() {
        return logouts;
    }

    /** Lets publishers create streams in the scopes that allow it. */
    public void enableCreateOnAppend(PartitionRouter<StreamCommand, StreamReply> streams) {
        streamCreator = new AppendStreamCreator(streams, access, authorizer);
    }

    /** Returns the creator that acts with the permissions and quota of a request's caller. */
    public StreamCreator creatorFor(RoutingContext context) {
        return creatorFor(originOf(context), principalOf(context));
    }

    /** Returns the creator that acts with the permissions and quota of a principal. */
    public StreamCreator creatorFor(Origin origin, Principal principal) {
        return streamCreator == null ? StreamCreator.NEVER : new PeerStreamCreator(streamCreator, origin, principal);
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
        // Kept with the request, because a proxy reuses the connection for other clients.
        return (Origin) context.data()
                .computeIfAbsent(
                        ORIGIN,
                        key -> new Origin(
                                Origin.HTTP,
                                ClientAddressResolver.addressOf(
                                        Channels.of(context.request().connection()))));
    }

    /** Continues a request if its owner may keep the connection. */
    private static void admitConnection(RoutingContext context) {
        String error = ConnectionLimiter.admit(Channels.of(context.request().connection()), ownerOf(context));
        if (error.isEmpty()) {
            context.next();
        } else {
            context.response()
                    .putHeader(HttpHeaders.RETRY_AFTER, "5")
                    .putHeader(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
            sendProblem(context, new ProblemException(503, error));
        }
    }

    /** Admits the connection of an authenticated WebSocket upgrade. Any other is admitted when its peer logs in. */
    @SuppressWarnings("ReferenceEquality")
    public static void admitUpgrade(RoutingContext context) {
        if (principalOf(context) == AccessService.ANONYMOUS) {
            context.next();
        } else {
            admitConnection(context);
        }
    }

    private void continueAnonymously(RoutingContext context) {
        if (admission.admit(context)) {
            context.next();
        }
    }

    private void handle(RoutingContext context) {
        context.put(LOGIN, this).put(PRINCIPAL, AccessService.ANONYMOUS);
        if (actionOf(context).operation().isPublic()) {
            continueAnonymously(context);
        } else {
            authenticateAndAuthorize(context, false);
        }
    }

    /**
     * Authenticates a request to the WebSocket route. An upgrade without credentials continues as
     * {@link AccessService#ANONYMOUS}, because a browser cannot add headers to it.
     */
    public void authenticateUpgrade(RoutingContext context) {
        if (isEnabled()) {
            authenticateAndAuthorize(context, context.request().canUpgradeToWebSocket());
        } else {
            context.next();
        }
    }

    /**
     * Authenticates a WebSocket by access token or ticket.
     *
     * @return the principal, or a failure with {@link ProblemException}; completes on {@code loop}
     */
    public Future<Principal> authenticateSocket(Context loop, Origin origin, String token) {
        if (!isEnabled()) {
            return Future.succeededFuture(AccessService.UNRESTRICTED);
        }
        return Future.fromCompletionStage(authenticateHeader(BEARER + token, origin), loop)
                .recover(failure -> Future.failedFuture(recordLoginFailure(
                        origin, "a WebSocket", failure instanceof CompletionException ? failure.getCause() : failure)))
                .map(principal -> {
                    access.audit().add(AuditEvent.login(origin, principal));
                    return principal;
                });
    }

    /**
     * Charges a WebSocket to the principal whose credentials it has accepted.
     *
     * @throws ProblemException if a connection quota is exhausted
     */
    public void admitSocket(Channel connection, Origin origin, Principal principal) {
        String quotaError = isEnabled()
                ? quotas.admitSocket(connection, principal.owner(origin.address()), principal.subjectQuota())
                : "";
        if (!quotaError.isEmpty()) {
            throw new ProblemException(429, quotaError);
        }
        String limitError = ConnectionLimiter.admit(connection, principal.owner(origin.address()));
        if (!limitError.isEmpty()) {
            throw new ProblemException(503, limitError);
        }
        ConnectionOwner.set(connection, principal.owner(origin.address()));
    }

    private void authenticateAndAuthorize(RoutingContext context, boolean isOptional) {
        CompletableFuture<Principal> authentication =
                authenticateRequest(context, isOptional).toCompletableFuture();
        if (authentication.isDone()) {
            authorize(context, authentication);
            return;
        }
        cancelWhenEnded(context, authentication);
        admission.awaitLogin(
                context,
                Future.fromCompletionStage(authentication, context.vertx().getOrCreateContext()),
                () -> authorize(context, authentication));
    }

    /**
     * Starts a browser session. If the credentials are invalid, fails with {@link ProblemException} and has no effect.
     */
    @SuppressWarnings("ReferenceEquality")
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
    @SuppressWarnings("ReferenceEquality")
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

        CompletableFuture<Principal> login = access.authenticate(
                        authorization, null, originOf(context).address())
                .toCompletableFuture();
        cancelWhenEnded(context, login);
        var unused = login.whenComplete((principal, failure) -> loop.runOnContext(nothing -> {
            if (RequestAdmission.isAbandoned(context)) {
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

    /** A queued login must not retain a request that has timed out, or whose client has left. */
    private static void cancelWhenEnded(RoutingContext context, CompletableFuture<Principal> login) {
        context.addEndHandler(ended -> login.completeExceptionally(new ProblemException(503, "login timed out")));
    }

    /** Authenticates by ticket parameter, Authorization header, session cookie or client certificate, in that order. */
    private CompletionStage<Principal> authenticateRequest(RoutingContext context, boolean isOptional) {
        HttpServerRequest request = context.request();
        Operation operation = actionOf(context).operation();
        String ticket = operation == Operation.READ_STREAM || operation == Operation.READ_TABLE
                ? request.getParam("ticket")
                : null;
        if (ticket != null) {
            return authenticateTicket(ticket);
        }
        String header = request.getHeader(HttpHeaders.AUTHORIZATION);
        if (header != null) {
            return authenticateHeader(header, originOf(context));
        }
        String address = originOf(context).address();
        String certificateUser = ClientCertificateUser.resolve(request.connection(), access);
        return sessions.resume(request)
                .toCompletionStage()
                .thenCompose(user -> user.isPresent() || (isOptional && certificateUser == null)
                        ? CompletableFuture.completedFuture(user.orElse(AccessService.ANONYMOUS))
                        : access.authenticate(null, certificateUser, address));
    }

    private CompletionStage<Principal> authenticateHeader(String header, Origin origin) {
        return header.startsWith(BEARER + Ticket.PREFIX)
                ? authenticateTicket(header.substring(BEARER.length()))
                : access.authenticate(header, null, origin.address());
    }

    private CompletionStage<Principal> authenticateTicket(String ticket) {
        TicketTargetMonitor targets = ticketTargets;
        // The signature is verified on this thread, so the monitors are called on the event loop.
        return access.authenticateTicket(ticket)
                .thenCompose(principal -> targets != null && principal instanceof TicketHolder holder
                        ? Future.all(logouts.verify(holder), targets.verify(holder))
                                .map(principal)
                                .toCompletionStage()
                        : access.authenticate(null));
    }

    /** Ends the request's session, if any. */
    Future<Void> endSession(RoutingContext context) {
        return sessions.end(context.request());
    }

    @SuppressWarnings("ReferenceEquality")
    private void authorize(RoutingContext context, CompletableFuture<Principal> authentication) {
        Principal principal;
        try {
            principal = authentication.join();
        } catch (CompletionException e) {
            reject(context, e.getCause());
            return;
        }
        if (principal == AccessService.ANONYMOUS
                && actionOf(context).operation().isPublic()) {
            context.next();
            return;
        }
        access.audit().add(AuditEvent.login(originOf(context), principal));
        Channel connection = Channels.of(context.request().connection());
        String quotaError =
                quotas.admitRequest(context, principal.owner(originOf(context).address()), principal.subjectQuota());
        if (!quotaError.isEmpty()) {
            HttpResponses.problem(context.request(), 429, quotaError);
            return;
        }
        Action action = actionOf(context);
        if (authorizer.authorize(originOf(context), principal, requestName(context), action)) {
            context.put(PRINCIPAL, principal);
            if (!admission.admit(context)) {
                return;
            }
            watchRequest(context, principal, action);
            RequestAdmission.continueAfter(
                    context,
                    QuotaManager.awaitInbound(connection).compose(granted -> QuotaManager.awaitOutbound(connection)));
        } else {
            HttpResponses.problem(context.request(), 403, denialMessage(principal));
        }
    }

    private void watchRequest(RoutingContext context, Principal principal, Action action) {
        // WebSocket upgrades require no permission and never end, so their watch would leak.
        if (action.operation().requiresPermission()) {
            // A streaming response gets no allowance for clock skew, and a graceful close would wait for a slow reader.
            Runnable cancelWatch = watch(
                    principal,
                    () -> isAllowed(principal, action) && !(context.response().headWritten() && isExpired(principal)),
                    () -> Channels.abort(Channels.of(context.request().connection())));
            context.addEndHandler(done -> cancelWatch.run());
        }
    }

    private void reject(RoutingContext context, @Nullable Throwable cause) {
        sendProblem(context, handleLoginFailure(context, cause));
    }

    private static void sendProblem(RoutingContext context, ProblemException problem) {
        if (problem.status() == 503 && EVENT_STREAM.equals(context.request().getHeader(HttpHeaders.ACCEPT))) {
            // An EventSource reconnects only after status 200.
            JsonObject error = JsonObject.of("status", problem.status(), "detail", problem.getMessage());
            var unused = context.response()
                    .putHeader(HttpHeaders.CONTENT_TYPE, EVENT_STREAM)
                    .putHeader(HttpHeaders.CACHE_CONTROL, "no-store")
                    .end("event: failed\ndata: " + error.encode() + "\n\n");
            return;
        }
        HttpResponses.problem(context.request(), problem.status(), String.valueOf(problem.getMessage()));
    }

    /** Records a failed login and returns the error to send to the client. */
    private ProblemException handleLoginFailure(RoutingContext context, @Nullable Throwable cause) {
        ProblemException problem = recordLoginFailure(originOf(context), requestName(context), cause);
        if (problem.status() == 401) {
            context.response().putHeader("WWW-Authenticate", challenge(context.request()));
        }
        return problem;
    }

    /** A Basic challenge to a script would open the browser's own login dialog on top of the page. */
    private static String challenge(HttpServerRequest request) {
        return "empty".equals(request.getHeader("Sec-Fetch-Dest"))
                ? "Session realm=\"Headrace\""
                : "Basic realm=\"Headrace\", charset=\"UTF-8\"";
    }

    private ProblemException recordLoginFailure(Origin origin, String request, @Nullable Throwable cause) {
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
        log.warn("Authentication failed for {}: {}", request, message);
        access.audit().add(AuditEvent.loginFailed(origin, rejection.user(), message));
        return new ProblemException(401, message);
    }

    /**
     * Evaluates {@code isAllowed} whenever the principal may have lost a permission or has expired, and runs
     * {@code onRevoked} once when it is false.
     *
     * @return a callback that cancels the watch; run it when the operation ends normally
     */
    public Runnable watch(Principal principal, BooleanSupplier isAllowed, Runnable onRevoked) {
        return isEnabled() ? watcher.watch(principal, isAllowed, onRevoked) : () -> {};
    }
}
