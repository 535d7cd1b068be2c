/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Message;
import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.client.spi.LocalController;
import io.headrace.codecs.control.MirrorLags;
import io.headrace.codecs.control.MirrorLagsNoted;
import io.headrace.codecs.control.MirrorSegmentResponse;
import io.headrace.codecs.control.MirrorSegmentStep;
import io.headrace.codecs.control.MirroredTableRequest;
import io.headrace.codecs.control.MirroredTableResponse;
import io.headrace.codecs.control.OpenStreamRequest;
import io.headrace.codecs.control.OpenedStream;
import io.headrace.codecs.control.ProblemsRequest;
import io.headrace.codecs.control.ProblemsResponse;
import io.headrace.codecs.control.ScopesRequest;
import io.headrace.codecs.control.ScopesResponse;
import io.headrace.codecs.control.StreamConfig;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.control.TableSegmentsRequest;
import io.headrace.codecs.control.TableSegmentsResponse;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.node.Endpoint;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.platform.LogLimiter;
import io.headrace.security.AccessService;
import io.headrace.security.Action;
import io.headrace.security.AuditEvent;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Authorizer;
import io.headrace.security.LoginFailedException;
import io.headrace.security.Principal;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.host.FeatureLevel;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.net.ClientCertificateUser;
import io.headrace.verticles.net.ConnectionLimiter;
import io.headrace.verticles.net.ListenerTls;
import io.headrace.verticles.net.TurnLimiter;
import io.headrace.verticles.quota.AppendStreamCreator;
import io.headrace.verticles.quota.OwnerMonitor;
import io.headrace.verticles.quota.QuotaManager;
import io.headrace.verticles.quota.StreamQuota;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.grpc.common.GrpcHeaderNames;
import io.vertx.grpc.common.GrpcMessageDecoder;
import io.vertx.grpc.common.GrpcMessageEncoder;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.common.ServiceMethod;
import io.vertx.grpc.common.ServiceName;
import io.vertx.grpc.server.GrpcServer;
import io.vertx.grpc.server.GrpcServerOptions;
import io.vertx.grpc.server.GrpcServerRequest;
import io.vertx.grpc.server.GrpcServerResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the controller gRPC API on one port. */
public final class ControlVerticle extends VerticleBase {
    static final ServiceName SERVICE =
            ServiceName.create("io.pravega.controller.stream.api.grpc.v1", "ControllerService");

    /** Maximum accepted message size. A stream cut with thousands of segments is well below this limit. */
    static final long MAX_MESSAGE_BYTES = 4L << 20;

    /** The gRPC encoding name for uncompressed messages. */
    static final String IDENTITY = "identity";

    /** The error message for callers with insufficient permissions. The missing permission is logged, but not sent. */
    private static final String FORBIDDEN = "Authorization failed";

    private static final Logger LOG = LoggerFactory.getLogger(ControlVerticle.class);
    private static final int LOG_LINES_PER_INTERVAL = 20;
    private static final long QUOTA_REFILL_MILLIS = 1_000;

    private final ControlOptions options;
    private final PartitionRouter<StreamCommand, StreamReply> streams;
    private final PartitionRouter<SegmentCommand, SegmentReply> segments;
    private final EndpointDirectory directory;
    private final AccessService access;
    private final QuotaManager quotas;
    private final ListenerTls tls;
    private final Authorizer authorizer;
    private final DelegationTokenIssuer tokenIssuer;
    private final OpenStreamHandler openStream;
    private final ControlConnectionManager connections;
    private final CallScheduler scheduler;
    private @Nullable TurnLimiter lookupTurns;
    private final ControlCounters counters = new ControlCounters();
    private final MirrorLagTracker mirrorLags = new MirrorLagTracker();
    private final LogLimiter log = new LogLimiter(LOG, LOG_LINES_PER_INTERVAL);
    private @Nullable HttpServer server;
    private volatile Callable<List<ReportedProblem>> problems = List::of;

    /**
     * Creates the verticle. It starts listening when deployed.
     *
     * @param access authenticates and authorizes callers
     */
    public ControlVerticle(
            ControlOptions options,
            PartitionRouter<StreamCommand, StreamReply> streams,
            PartitionRouter<SegmentCommand, SegmentReply> segments,
            EndpointDirectory directory,
            AccessService access,
            ListenerTls tls) {
        this.options = options;
        this.streams = streams;
        this.segments = segments;
        this.directory = directory;
        this.access = access;
        this.quotas = new QuotaManager(access);
        this.tls = tls;
        this.authorizer = new Authorizer(access, denial -> log.warn("{}", denial));
        this.tokenIssuer = new DelegationTokenIssuer(authorizer);
        this.openStream = new OpenStreamHandler(streams, directory, access, authorizer);
        this.scheduler = new CallScheduler(options.callBytes());
        this.connections = new ControlConnectionManager(options, scheduler);
    }

    /** Makes the clients of this listener known to the node's monitor. */
    public void registerWith(OwnerMonitor owners) {
        owners.register(quotas);
        scheduler.registerWith(owners);
        connections.registerWith(owners);
    }

    /** Returns the access for the node's own client. */
    public LocalController localController() {
        return openStream;
    }

    public ControlCounters counters() {
        return counters;
    }

    /** Returns the replication lag that mirrors have reported to this node. */
    public MirrorLagTracker mirrorLags() {
        return mirrorLags;
    }

    /** Sets the data source for {@code listProblems}. The source is called on a worker thread. */
    public void setProblemSource(Callable<List<ReportedProblem>> source) {
        problems = source;
    }

    /** Returns the bound port. Available only after startup. */
    public int port() {
        HttpServer started = server;
        if (started == null) {
            throw new IllegalStateException("controller listener has not been started");
        }
        return started.actualPort();
    }

    @Override
    public Future<?> start() {
        lookupTurns = CallScheduler.newLookupTurns(vertx);
        GrpcServer grpc = GrpcServer.server(vertx, new GrpcServerOptions().setMaxMessageSize(MAX_MESSAGE_BYTES));
        HttpServer starting = vertx.createHttpServer(tls.configure(
                        new HttpServerOptions()
                                .setHost(options.host())
                                .setPort(options.port())
                                // Applies only until a connection sends data.
                                .setIdleTimeout(options.initialIdleSeconds())
                                .setUseAlpn(tls.isEnabled()),
                        new PlainTextCallHandler(
                                connections.limit(),
                                options.initialIdleSeconds(),
                                () -> SegmentProcedures.toServerResponse(controllers()))))
                .connectionHandler(connections::accept)
                .invalidRequestHandler(connections::rejectNonHttp)
                .requestHandler(request -> handle(grpc, request));
        server = starting;
        register(grpc);
        tls.register(starting::updateSSLOptions);
        vertx.setPeriodic(QUOTA_REFILL_MILLIS, timer -> quotas.refill());
        return starting.listen();
    }

    @Override
    public Future<?> stop() {
        scheduler.close();
        return Future.succeededFuture();
    }

    private List<Endpoint> controllers() {
        return directory.controllers().stream()
                .map(controller -> controller.port() == 0 ? new Endpoint(controller.host(), port()) : controller)
                .toList();
    }

    private void submit(StreamCommand command, ReplyTo<StreamReply> replyTo) {
        if (command instanceof StreamCommand.TruncateStream truncate
                && segments.featureLevel().supports(FeatureLevel.V0_5)) {
            new TruncationCutCheck(vertx, streams, segments, truncate, replyTo).start();
        } else {
            streams.submit(command.scope(), command, replyTo);
        }
    }

    private void register(GrpcServer grpc) {
        Procedure.Target target = this::submit;
        List<Procedure<?, ?>> procedures = partitionProcedures(target);
        procedures.addAll(SegmentProcedures.all(target, this::controllers, directory, tokenIssuer));
        procedures.addAll(HistoryProcedures.all(target, segments));
        procedures.add(Procedure.local(
                "noteMirrorLags",
                MirrorLags.getDefaultInstance(),
                MirrorLagsNoted.getDefaultInstance(),
                mirrorLags::update));
        procedures.add(new Procedure<>(
                "listScopes",
                ScopesRequest.getDefaultInstance(),
                ScopesResponse.getDefaultInstance(),
                new ListScopesHandler(streams)));
        procedures.add(new Procedure<>(
                "mirrorSegment",
                MirrorSegmentStep.getDefaultInstance(),
                MirrorSegmentResponse.getDefaultInstance(),
                new MirrorSegmentHandler(segments)));
        procedures.add(new Procedure<>(
                "createMirroredTable",
                MirroredTableRequest.getDefaultInstance(),
                MirroredTableResponse.getDefaultInstance(),
                (request, caller, responder) ->
                        new MirroredTableCreator(target, segments, request, responder).start()));
        procedures.add(new Procedure<>(
                "listTableSegments",
                TableSegmentsRequest.getDefaultInstance(),
                TableSegmentsResponse.getDefaultInstance(),
                (request, caller, responder) ->
                        new TableSegmentListing(context, target, segments, request, caller, responder).start()));
        procedures.add(new Procedure<>(
                "listProblems",
                ProblemsRequest.getDefaultInstance(),
                ProblemsResponse.getDefaultInstance(),
                (request, caller, responder) -> vertx.executeBlocking(problems)
                        .onSuccess(found -> responder.succeed(() -> ToProto.problems(found)))
                        .onFailure(
                                cause -> responder.fail(GrpcStatus.UNAVAILABLE, String.valueOf(cause.getMessage())))));
        procedures.add(StreamProcedures.createOnAppend(new AppendStreamCreator(streams, access, authorizer)));
        procedures.add(new Procedure<>(
                "openStream", OpenStreamRequest.getDefaultInstance(), OpenedStream.getDefaultInstance(), openStream));
        procedures.forEach(procedure -> register(grpc, procedure));
    }

    private List<Procedure<?, ?>> partitionProcedures(Procedure.Target target) {
        List<Procedure<?, ?>> procedures = new ArrayList<>();
        procedures.addAll(ScopeProcedures.all(target));
        procedures.addAll(StreamProcedures.all(target));
        procedures.addAll(TransactionProcedures.all(target));
        procedures.addAll(GroupProcedures.all(target));
        procedures.addAll(MirrorProcedures.all(target));
        procedures.addAll(TableProcedures.all(target, segments::featureLevel));
        return procedures;
    }

    private void handle(GrpcServer grpc, HttpServerRequest request) {
        String contentType = request.getHeader(HttpHeaders.CONTENT_TYPE);
        String encoding = request.getHeader(GrpcHeaderNames.GRPC_ENCODING);
        // Prevent DNS rebinding: a web page can resolve its own host name to this server. The browser then uses HTTP/1,
        // over which Vert.x would accept calls.
        boolean mayBeBrowser = request.version() != HttpVersion.HTTP_2;
        if (mayBeBrowser || contentType == null || !contentType.startsWith("application/grpc")) {
            connections.rejectNonGrpc(request);
        } else if (encoding != null && !encoding.equals(IDENTITY)) {
            // Vert.x would decompress the message without a size limit.
            connections.rejectCompressed(request);
        } else {
            // Without an encoding header, Vert.x fails on a message flagged as compressed and buffers all subsequent
            // data.
            request.headers().set(GrpcHeaderNames.GRPC_ENCODING, IDENTITY);
            grpc.handle(request);
        }
    }

    private <Q extends Message, A extends Message> void register(GrpcServer grpc, Procedure<Q, A> procedure) {
        // Fail at startup if the procedure cannot be authorized or audited.
        if (ProcedureActions.of(procedure.name(), procedure.request())
                .operation()
                .isAudited()) {
            var unused = ProcedureOutcomes.wasApplied(procedure.request(), procedure.response());
        }
        ServiceMethod<Buffer, A> method = ServiceMethod.server(
                SERVICE, procedure.name(), GrpcMessageEncoder.encoder(), GrpcMessageDecoder.IDENTITY);
        grpc.callHandler(method, call -> {
            call.invalidMessageHandler(cause -> connections.rejectInvalidMessage(procedure.name(), call, cause));
            call.handler(request -> {
                // Ignore further messages: limits apply per call, and all procedures are unary.
                call.handler(extraMessage -> {});
                try {
                    admit(procedure, request.getBytes(), call);
                } catch (IOException e) {
                    connections.rejectInvalidMessage(procedure.name(), call, e);
                }
            });
        });
    }

    /** Decodes a request only if its owner has room for the result, which can be fifty times as large. */
    @SuppressWarnings("ReferenceEquality")
    private <Q extends Message, A extends Message> void admit(
            Procedure<Q, A> procedure, byte[] encoded, GrpcServerRequest<Buffer, A> call) throws IOException {
        counters.recordCall();
        CompletableFuture<Principal> login = logIn(procedure, call);
        BudgetOwner owner =
                login.isDone() && !login.isCompletedExceptionally() && login.join() != AccessService.ANONYMOUS
                        ? login.join().owner(addressOf(call))
                        : ConnectionOwner.of(Channels.of(call.connection()));
        CallScheduler.Reservation memory = scheduler.newReservation(
                owner, MessageSizes.decodedBytes(procedure.request().getDescriptorForType(), encoded));
        if (!memory.tryCharge(owner)) {
            counters.recordFailure(GrpcStatus.RESOURCE_EXHAUSTED);
            var unused = call.response()
                    .status(GrpcStatus.RESOURCE_EXHAUSTED)
                    .statusMessage(memory.limitMessage())
                    .end();
            return;
        }
        try {
            @SuppressWarnings("unchecked") // A message's parser returns its type.
            Q request = (Q) DiscardUnknownFieldsParser.wrap(procedure.request().getParserForType())
                    .parseFrom(encoded);
            call(procedure, request, call, login, memory);
        } catch (IOException | RuntimeException e) {
            memory.release();
            throw e;
        }
    }

    private static String addressOf(GrpcServerRequest<?, ?> call) {
        return String.valueOf(call.connection().remoteAddress().hostAddress());
    }

    private CompletableFuture<Principal> logIn(Procedure<?, ?> procedure, GrpcServerRequest<?, ?> call) {
        if (ProcedureActions.of(procedure.name(), procedure.request())
                .operation()
                .isPublic()) {
            return CompletableFuture.completedFuture(AccessService.ANONYMOUS);
        }
        return access.authenticate(
                        call.headers().get(HttpHeaders.AUTHORIZATION),
                        ClientCertificateUser.resolve(call.connection(), access),
                        addressOf(call))
                .toCompletableFuture();
    }

    private <Q extends Message, A extends Message> void call(
            Procedure<Q, A> procedure,
            Q request,
            GrpcServerRequest<Buffer, A> call,
            CompletableFuture<Principal> login,
            CallScheduler.Reservation memory) {
        GrpcResponder<A> responder = new GrpcResponder<>(
                procedure.name(),
                ProcedureActions.of(procedure.name(), request),
                counters,
                new Origin(Origin.CONTROLLER, addressOf(call)),
                vertx.getOrCreateContext(),
                Channels.of(call.connection()),
                call,
                memory);
        call.errorHandler(reset -> responder.cancel());
        if (responder.action.operation().isPublic()) {
            execute(procedure, request, AccessService.ANONYMOUS, responder);
            return;
        }
        if (login.isDone()) {
            onLoginCompleted(procedure, request, login, responder);
        } else {
            // A queued login must not retain the request of a caller that has left.
            call.errorHandler(reset -> {
                responder.cancel();
                login.cancel(false);
            });
            Channels.cancelOnClose(responder.connection, login);
            var unused = login.whenComplete((principal, failure) -> responder.context.runOnContext(v -> {
                if (login.isCancelled()) {
                    responder.release();
                } else {
                    onLoginCompleted(procedure, request, login, responder);
                }
            }));
        }
    }

    private <Q extends Message, A extends Message> void onLoginCompleted(
            Procedure<Q, A> procedure, Q request, CompletableFuture<Principal> login, GrpcResponder<A> responder) {
        Principal caller;
        try {
            caller = login.join();
        } catch (CompletionException e) {
            onLoginFailed(procedure, e.getCause(), responder);
            return;
        }
        access.audit().add(AuditEvent.login(responder.origin, caller));

        BudgetOwner owner = caller.owner(responder.origin.address());
        ConnectionOwner.set(responder.connection, owner);
        if (!responder.memory.tryCharge(owner)) {
            responder.fail(GrpcStatus.RESOURCE_EXHAUSTED, responder.memory.limitMessage());
            return;
        }
        String limitError = ConnectionLimiter.admit(responder.connection, owner);
        if (!limitError.isEmpty()) {
            responder.fail(GrpcStatus.UNAVAILABLE, limitError);
            ControlConnectionManager.closeAfterGracePeriod(responder.connection);
            return;
        }
        String quotaError = quotas.admitCall(responder.connection, caller.id(), request.getSerializedSize());

        if (!quotaError.isEmpty()) {
            log.warn("Rejected call from {}: {}", responder.origin.address(), quotaError);
            responder.fail(GrpcStatus.RESOURCE_EXHAUSTED, quotaError);
        } else if (authorize(caller, responder.action, responder)) {
            authorizeCurrentStreams(caller, responder, () -> executeWithinQuota(procedure, request, caller, responder));
        }
    }

    /** Returns whether the action is allowed. If not, fails the call. */
    private boolean authorize(Principal caller, Action action, GrpcResponder<?> responder) {
        boolean isAllowed = authorizer.authorize(responder.origin, caller, responder.procedure, action);
        if (!isAllowed) {
            responder.fail(GrpcStatus.PERMISSION_DENIED, FORBIDDEN);
        }
        return isAllowed;
    }

    /** Looks up the streams of a reader group if the call could end their subscriptions. */
    @SuppressWarnings("ReferenceEquality")
    private void authorizeCurrentStreams(Principal caller, GrpcResponder<?> responder, Runnable onAllowed) {
        Action action = responder.action;
        if (access == AccessService.OPEN || !ProcedureActions.affectsCurrentStreams(action)) {
            onAllowed.run();
            return;
        }
        GroupProcedures.lookUpStreams(
                this::submit,
                action.scope(),
                action.name(),
                responder,
                current -> responder.context.runOnContext(v -> {
                    if (authorize(caller, action.withStreams(current), responder)) {
                        onAllowed.run();
                    }
                }));
    }

    private void onLoginFailed(Procedure<?, ?> procedure, @Nullable Throwable cause, GrpcResponder<?> responder) {
        if (cause instanceof LoginFailedException denied) {
            boolean isBusy = denied.reason() == LoginFailedException.Reason.BUSY;
            log.warn(
                    "Authentication failed for {} from {}: {}",
                    procedure.name(),
                    responder.origin.address(),
                    String.valueOf(denied.getMessage()));
            if (!isBusy) {
                access.audit()
                        .add(AuditEvent.loginFailed(
                                responder.origin, denied.user(), String.valueOf(denied.getMessage())));
            }
            boolean isRetriable = denied.reason() != LoginFailedException.Reason.CREDENTIALS;
            responder.fail(
                    isRetriable ? GrpcStatus.UNAVAILABLE : GrpcStatus.UNAUTHENTICATED,
                    String.valueOf(denied.getMessage()));
        } else {
            LOG.error("Unexpected error during authentication", cause);
            responder.fail(GrpcStatus.INTERNAL, Procedure.INTERNAL_ERROR);
        }
    }

    private <Q extends Message, A extends Message> void executeWithinQuota(
            Procedure<Q, A> procedure, Q request, Principal caller, GrpcResponder<A> responder) {
        boolean isNewStream = procedure.name().equals("createStream")
                && request instanceof StreamConfig config
                && Names.isUserName(config.getStreamInfo().getStream());
        if (!isNewStream || access.quotaOf(caller.id()).streams() == Long.MAX_VALUE) {
            execute(procedure, request, caller, responder);
            return;
        }
        StreamInfo stream = ((StreamConfig) request).getStreamInfo();
        StreamQuota.check(streams, access, caller, new StreamName(stream.getScope(), stream.getStream()))
                .onComplete(checked -> responder.context.runOnContext(v -> {
                    if (checked.failed()) {
                        responder.fail(
                                GrpcStatus.UNAVAILABLE,
                                String.valueOf(checked.cause().getMessage()));
                    } else if (checked.result().isEmpty()) {
                        execute(procedure, request, caller, responder);
                    } else {
                        // Clients would retry any other status for a long time.
                        responder.fail(GrpcStatus.PERMISSION_DENIED, checked.result());
                    }
                }));
    }

    private <Q extends Message, A extends Message> void execute(
            Procedure<Q, A> procedure, Q request, Principal caller, GrpcResponder<A> responder) {
        if (responder.action.operation().isAudited()) {
            responder.audit = message -> {
                if (ProcedureOutcomes.wasApplied(request, message)) {
                    authorizer.recordChange(responder.origin, caller, responder.action);
                }
            };
            responder.onUnknownOutcome = () -> authorizer.recordInDoubt(responder.origin, caller, responder.action);
        }
        responder.postProcessor = message -> tokenIssuer.withToken(message, request, caller);
        if (MessageSizes.hasList(procedure.response().getDescriptorForType())
                && !responder.action.operation().isPublic()) {
            int listBytes =
                    request instanceof TableSegmentsRequest ? CallScheduler.SCAN_BYTES : CallScheduler.LIST_BYTES;
            Runnable call = () -> responder.memory.whenListFits(
                    responder.connection, listBytes, () -> invoke(procedure, request, caller, responder));
            // Changes wait for the log instead of using CPU, so turns would only lower their throughput.
            if (procedure.name().startsWith("get") || request instanceof OpenStreamRequest) {
                responder.memory.inTurn(Objects.requireNonNull(lookupTurns), responder.connection, call);
            } else {
                call.run();
            }
        } else {
            invoke(procedure, request, caller, responder);
        }
    }

    private static <Q extends Message, A extends Message> void invoke(
            Procedure<Q, A> procedure, Q request, Principal caller, GrpcResponder<A> responder) {
        try {
            procedure.body().call(request, caller, responder);
        } catch (IllegalArgumentException e) {
            responder.fail(GrpcStatus.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.error("Procedure {} failed", procedure.name(), e);
            responder.fail(GrpcStatus.INTERNAL, Procedure.INTERNAL_ERROR);
        }
    }

    /** Dispatches the result to the call's context and sends it through the connection's response queue. */
    private static final class GrpcResponder<A extends Message> implements CallResponder<A>, Runnable {
        private final String procedure;
        private final Action action;
        private final ControlCounters counters;
        private final Origin origin;
        private final Context context;
        private final Channel connection;
        private final ResponseQueue responses;
        private final GrpcServerRequest<?, A> call;
        private final CallScheduler.Reservation memory;
        private final ChannelFutureListener onClosed = closed -> cancel();

        /** Post-processes the response before it is sent. */
        private UnaryOperator<A> postProcessor = UnaryOperator.identity();

        /** Receives the response immediately, even if the caller has disconnected; null if the call is not audited. */
        private @Nullable Consumer<A> audit;

        /** Runs if the partition did not report the outcome of the call. */
        private Runnable onUnknownOutcome = () -> {};

        /** Builds the response; null until the outcome is known. */
        private @Nullable Supplier<A> outcome;

        private boolean cancelled;

        GrpcResponder(
                String procedure,
                Action action,
                ControlCounters counters,
                Origin origin,
                Context context,
                Channel connection,
                GrpcServerRequest<?, A> call,
                CallScheduler.Reservation memory) {
            this.procedure = procedure;
            this.action = action;
            this.counters = counters;
            this.origin = origin;
            this.context = context;
            this.connection = connection;
            this.responses = ResponseQueue.of(connection);
            this.call = call;
            this.memory = memory;
        }

        @Override
        public Origin origin() {
            return origin;
        }

        /** Handles cancellation by the caller. Must be called on the call's context. */
        void cancel() {
            cancelled = true;
            responses.cancel(this);
            if (outcome != null) {
                release();
            }
        }

        /**
         * Ends the reservation. The stream stays open until the caller has read the response, so from now on neither its handlers
         * nor its pending writes may refer to this object, which retains the decoded request.
         */
        private void release() {
            call.errorHandler(ignored -> {});
            var unused = connection.closeFuture().removeListener(onClosed);
            memory.release();
        }

        @Override
        public void succeed(Supplier<A> message) {
            context.runOnContext(v -> {
                outcome = message;
                if (audit != null) {
                    A built = buildResponse(message);
                    if (built == null) {
                        return;
                    }
                    outcome = () -> built;
                    audit.accept(built);
                }
                if (cancelled) {
                    release();
                } else {
                    var unused = connection.closeFuture().addListener(onClosed);
                    responses.add(this);
                }
            });
        }

        /** Builds the response. On error, fails the call and returns null. */
        private @Nullable A buildResponse(Supplier<A> message) {
            try {
                return message.get();
            } catch (RuntimeException e) {
                LOG.error("Failed to build the response for {}", procedure, e);
                fail(GrpcStatus.INTERNAL, Procedure.INTERNAL_ERROR);
                return null;
            }
        }

        @Override
        public void run() {
            Supplier<A> message = Objects.requireNonNull(outcome);
            A built = buildResponse(() -> postProcessor.apply(message.get()));
            if (built == null) {
                return;
            }
            if (!memory.canSend(built.getSerializedSize())) {
                fail(GrpcStatus.RESOURCE_EXHAUSTED, memory.limitMessage());
                return;
            }
            GrpcServerResponse<?, A> response = call.response();
            end(() -> {
                Future<Void> written = response.write(built);
                // End the call only after the write completes: Vert.x fails if the caller disconnects while the end is
                // queued. The end must precede the next response, which the peer may be slow to read.
                Future<Void> ended = written.compose(done -> response.end());
                var unused = responses.trackWrite(built.getSerializedSize(), written);
                return ended;
            });
        }

        @Override
        public void fail(GrpcStatus status, String message) {
            counters.recordFailure(status);
            if (status == GrpcStatus.UNAVAILABLE || status == GrpcStatus.DEADLINE_EXCEEDED) {
                onUnknownOutcome.run();
            }
            context.runOnContext(v -> end(
                    () -> call.response().status(status).statusMessage(message).end()));
        }

        /**
         * Ends the call. The caller may cancel at any time, in which case the response either throws or returns a
         * failed future, depending on timing.
         */
        private void end(Supplier<Future<Void>> end) {
            String name = procedure; // see release()
            try {
                end.get().onFailure(cause -> onCallerDisconnected(name, cause));
            } catch (IllegalStateException e) {
                onCallerDisconnected(name, e);
            } finally {
                outcome = null;
                release();
            }
        }

        private static void onCallerDisconnected(String procedure, Throwable cause) {
            LOG.debug("Caller of {} cancelled or disconnected: {}", procedure, cause.toString());
        }
    }
}
