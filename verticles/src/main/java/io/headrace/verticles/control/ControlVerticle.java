/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import com.google.protobuf.Message;
import io.headrace.codecs.control.MirrorLags;
import io.headrace.codecs.control.MirrorLagsNoted;
import io.headrace.codecs.control.ProblemsRequest;
import io.headrace.codecs.control.ProblemsResponse;
import io.headrace.codecs.control.ScopesRequest;
import io.headrace.codecs.control.ScopesResponse;
import io.headrace.codecs.control.StreamConfig;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.name.Names;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.Access;
import io.headrace.security.AuditEvent;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Permission;
import io.headrace.security.Principal;
import io.headrace.security.RefusedException;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.host.Partitions;
import io.headrace.verticles.net.CertifiedUser;
import io.headrace.verticles.net.Channels;
import io.headrace.verticles.net.Endpoint;
import io.headrace.verticles.net.LogLimiter;
import io.headrace.verticles.net.Tls;
import io.headrace.verticles.quota.Shares;
import io.headrace.verticles.quota.StreamQuota;
import io.netty.channel.Channel;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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
    static final long MESSAGE_BYTES_MAX = 4L << 20;

    /** The gRPC encoding name for uncompressed messages. */
    static final String IDENTITY = "identity";

    /** The error message for callers with insufficient permissions. The missing permission is logged, but not sent. */
    private static final String FORBIDDEN = "Authorization failed";

    private static final Logger LOG = LoggerFactory.getLogger(ControlVerticle.class);
    private static final int LOG_LINES_PER_INTERVAL = 20;
    private static final long SHARES_MILLIS = 1_000;

    private final ControlOptions options;
    private final Partitions<StreamCommand, StreamReply> streams;
    private final Directory directory;
    private final Access access;
    private final Shares shares;
    private final Tls tls;
    private final Needs needs;
    private final StoreAccess stores;
    private final Peers peers;
    private final ControlCounters counters = new ControlCounters();
    private final MirroredStreams mirrored = new MirroredStreams();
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
            Partitions<StreamCommand, StreamReply> streams,
            Directory directory,
            Access access,
            Tls tls) {
        this.options = options;
        this.streams = streams;
        this.directory = directory;
        this.access = access;
        this.shares = new Shares(access);
        this.tls = tls;
        this.needs = new Needs(access.readersNeed());
        this.stores = new StoreAccess(access);
        this.peers = new Peers(options);
    }

    public ControlCounters counters() {
        return counters;
    }

    /** Returns the replication lag that mirrors have reported to this node. */
    public MirroredStreams mirrored() {
        return mirrored;
    }

    /** Sets the data source for {@code listProblems}. The source is called on a worker thread. */
    public void reportProblems(Callable<List<ReportedProblem>> source) {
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
        GrpcServer grpc = GrpcServer.server(vertx, new GrpcServerOptions().setMaxMessageSize(MESSAGE_BYTES_MAX));
        HttpServer starting = vertx.createHttpServer(tls.on(
                        new HttpServerOptions()
                                .setHost(options.host())
                                .setPort(options.port())
                                // Applies only until a connection sends data, because it does not count toward the
                                // limit before then.
                                .setIdleTimeout(options.silentSeconds())
                                .setUseAlpn(tls.isOn()),
                        new PlainTextCalls(
                                peers.limit(), options.silentSeconds(), () -> SegmentProcedures.list(controllers()))))
                .connectionHandler(peers::accept)
                .invalidRequestHandler(peers::notHttp)
                .requestHandler(request -> handle(grpc, request));
        server = starting;
        register(grpc);
        tls.opened(starting::updateSSLOptions);
        vertx.setPeriodic(SHARES_MILLIS, timer -> shares.refill());
        return starting.listen();
    }

    private List<Endpoint> controllers() {
        return directory.controllers().stream()
                .map(controller -> controller.port() == 0 ? new Endpoint(controller.host(), port()) : controller)
                .toList();
    }

    private void register(GrpcServer grpc) {
        Procedure.Target target = (command, replyTo) -> streams.submit(command.scope(), command, replyTo);
        List<Procedure<?, ?>> procedures = answeredByPartitions(target);
        procedures.addAll(SegmentProcedures.all(target, this::controllers, directory, stores));
        procedures.add(Procedure.local(
                "noteMirrorLags",
                MirrorLags.getDefaultInstance(),
                MirrorLagsNoted.getDefaultInstance(),
                mirrored::note));
        procedures.add(new Procedure<>(
                "listScopes",
                ScopesRequest.getDefaultInstance(),
                ScopesResponse.getDefaultInstance(),
                new ScopeListing(streams)));
        procedures.add(new Procedure<>(
                "listProblems",
                ProblemsRequest.getDefaultInstance(),
                ProblemsResponse.getDefaultInstance(),
                (request, by, answer) -> vertx.executeBlocking(problems)
                        .onSuccess(found -> answer.ok(() -> ToProto.problems(found)))
                        .onFailure(cause -> answer.fail(GrpcStatus.UNAVAILABLE, String.valueOf(cause.getMessage())))));
        procedures.forEach(procedure -> register(grpc, procedure));
    }

    private static List<Procedure<?, ?>> answeredByPartitions(Procedure.Target target) {
        List<Procedure<?, ?>> procedures = new ArrayList<>();
        procedures.addAll(ScopeProcedures.all(target));
        procedures.addAll(StreamProcedures.all(target));
        procedures.addAll(TransactionProcedures.all(target));
        procedures.addAll(GroupProcedures.all(target));
        procedures.addAll(MirrorProcedures.all(target));
        procedures.addAll(TableProcedures.all(target));
        return procedures;
    }

    /**
     * Initializes Protobuf and most message classes on the calling thread, to keep that work off the event loop at
     * startup.
     */
    public static void preload() {
        var unused = answeredByPartitions((command, replyTo) -> {});
    }

    private void handle(GrpcServer grpc, HttpServerRequest request) {
        String contentType = request.getHeader(HttpHeaders.CONTENT_TYPE);
        String encoding = request.getHeader(GrpcHeaderNames.GRPC_ENCODING);
        // Prevent DNS rebinding: a web page can resolve its own host name to this server. The browser then uses HTTP/1,
        // over which Vert.x would accept calls.
        boolean mayBeOfPage = request.version() != HttpVersion.HTTP_2;
        if (mayBeOfPage || contentType == null || !contentType.startsWith("application/grpc")) {
            peers.notGrpc(request);
        } else if (encoding != null && !encoding.equals(IDENTITY)) {
            // Vert.x would decompress the message without a size limit.
            peers.compressed(request);
        } else {
            // Without an encoding header, Vert.x fails on a message flagged as compressed and buffers all subsequent
            // data.
            request.headers().set(GrpcHeaderNames.GRPC_ENCODING, IDENTITY);
            grpc.handle(request);
        }
    }

    private <Q extends Message, A extends Message> void register(GrpcServer grpc, Procedure<Q, A> procedure) {
        if (!Needs.isOpen(procedure.name())) {
            var unused = needs.of(procedure.name());
        }
        ServiceMethod<Q, A> method = ServiceMethod.server(
                SERVICE,
                procedure.name(),
                GrpcMessageEncoder.encoder(),
                GrpcMessageDecoder.decoder(procedure.request()));
        grpc.callHandler(method, call -> {
            call.invalidMessageHandler(cause -> peers.invalid(procedure.name(), call, cause));
            call.handler(request -> {
                // Ignore further messages: limits apply per call, and all procedures are unary.
                call.handler(further -> {});
                call(procedure, request, call);
            });
        });
    }

    private <Q extends Message, A extends Message> void call(
            Procedure<Q, A> procedure, Q request, GrpcServerRequest<Q, A> call) {
        CallAnswer<A> answer = new CallAnswer<>(
                procedure.name(),
                counters,
                new Origin(
                        Origin.CONTROLLER,
                        String.valueOf(call.connection().remoteAddress().hostAddress())),
                vertx.getOrCreateContext(),
                Channels.of(call.connection()),
                call.response());
        call.errorHandler(reset -> answer.giveUp());
        counters.called();
        if (Needs.isOpen(procedure.name())) {
            execute(procedure, request, Access.NOBODY, answer);
            return;
        }
        CompletableFuture<Principal> login = access.logIn(
                        call.headers().get(HttpHeaders.AUTHORIZATION), CertifiedUser.of(call.connection(), access))
                .toCompletableFuture();
        if (login.isDone()) {
            loggedIn(procedure, request, login, answer);
        } else {
            var unused = login.whenComplete((principal, failure) ->
                    answer.context.runOnContext(nothing -> loggedIn(procedure, request, login, answer)));
        }
    }

    private <Q extends Message, A extends Message> void loggedIn(
            Procedure<Q, A> procedure, Q request, CompletableFuture<Principal> login, CallAnswer<A> answer) {
        Principal by;
        try {
            by = login.join();
        } catch (CompletionException e) {
            refuse(procedure, e.getCause(), answer);
            return;
        }
        access.audit().add(AuditEvent.login(answer.from, by));
        String tooMany = shares.admit(answer.connection, by.id());
        Optional<Permission> missing = needs.of(procedure.name()).missing(request, by);
        if (!tooMany.isEmpty()) {
            log.warn("Rejected call from {}: {}", answer.from.address(), tooMany);
            answer.fail(GrpcStatus.RESOURCE_EXHAUSTED, tooMany);
        } else if (missing.isEmpty()) {
            executeWithinQuota(procedure, request, by, answer);
        } else {
            Permission needed = missing.get();
            log.warn(
                    "Permission denied for {} calling {}: requires {}, has {}",
                    by.id(),
                    procedure.name(),
                    needed,
                    by.levelOf(needed.resource()));
            access.audit().add(AuditEvent.refused(answer.from, by, procedure.name(), needed));
            answer.fail(GrpcStatus.PERMISSION_DENIED, FORBIDDEN);
        }
    }

    private void refuse(Procedure<?, ?> procedure, @Nullable Throwable cause, CallAnswer<?> answer) {
        if (cause instanceof RefusedException refused) {
            boolean isBusy = refused.reason() == RefusedException.Reason.BUSY;
            log.warn(
                    "Authentication failed for {} from {}: {}",
                    procedure.name(),
                    answer.from.address(),
                    String.valueOf(refused.getMessage()));
            if (!isBusy) {
                access.audit()
                        .add(AuditEvent.loginRefused(
                                answer.from, refused.user(), String.valueOf(refused.getMessage())));
            }
            answer.fail(
                    isBusy ? GrpcStatus.UNAVAILABLE : GrpcStatus.UNAUTHENTICATED, String.valueOf(refused.getMessage()));
        } else {
            LOG.error("Unexpected error during authentication", cause);
            answer.fail(GrpcStatus.INTERNAL, Procedure.INTERNAL_ERROR);
        }
    }

    private <Q extends Message, A extends Message> void executeWithinQuota(
            Procedure<Q, A> procedure, Q request, Principal by, CallAnswer<A> answer) {
        boolean isNewStream = procedure.name().equals("createStream")
                && request instanceof StreamConfig config
                && Names.isUserName(config.getStreamInfo().getStream());
        if (!isNewStream || access.quotaOf(by.id()).streams() == Long.MAX_VALUE) {
            execute(procedure, request, by, answer);
            return;
        }
        StreamInfo stream = ((StreamConfig) request).getStreamInfo();
        StreamQuota.check(streams, access, by, new StreamName(stream.getScope(), stream.getStream()))
                .onComplete(checked -> answer.context.runOnContext(nothing -> {
                    if (checked.failed()) {
                        answer.fail(
                                GrpcStatus.UNAVAILABLE,
                                String.valueOf(checked.cause().getMessage()));
                    } else if (checked.result().isEmpty()) {
                        execute(procedure, request, by, answer);
                    } else {
                        // Clients would retry any other status for a long time.
                        answer.fail(GrpcStatus.PERMISSION_DENIED, checked.result());
                    }
                }));
    }

    private <Q extends Message, A extends Message> void execute(
            Procedure<Q, A> procedure, Q request, Principal by, CallAnswer<A> answer) {
        if (Changes.isMadeBy(procedure.name())) {
            AuditEvent change = AuditEvent.changed(answer.from, by, procedure.name(), Changes.subject(request));
            answer.audit = message -> {
                if (Changes.isDone(request, message)) {
                    access.audit().add(change);
                }
            };
            answer.unanswered = () -> access.audit().add(change.inDoubt());
        }
        answer.complete = message -> stores.withToken(message, request, by);
        try {
            procedure.body().call(request, by, answer);
        } catch (IllegalArgumentException e) {
            answer.fail(GrpcStatus.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.error("Procedure {} failed", procedure.name(), e);
            answer.fail(GrpcStatus.INTERNAL, Procedure.INTERNAL_ERROR);
        }
    }

    /** Dispatches the result to the call's context and sends it through the connection's response queue. */
    private static final class CallAnswer<A extends Message> implements Answer<A>, Runnable {
        private final String procedure;
        private final ControlCounters counters;
        private final Origin from;
        private final Context context;
        private final Channel connection;
        private final ResponseQueue responses;
        private final GrpcServerResponse<?, A> response;

        /** Post-processes the response before it is sent. */
        private UnaryOperator<A> complete = UnaryOperator.identity();

        /** Receives the response immediately, even if the caller has disconnected; null if the call is not audited. */
        private @Nullable Consumer<A> audit;

        /** Runs if the partition did not report the outcome of the call. */
        private Runnable unanswered = () -> {};

        /** Builds the response; null until the outcome is known. */
        private @Nullable Supplier<A> outcome;

        private boolean isGivenUp;

        CallAnswer(
                String procedure,
                ControlCounters counters,
                Origin from,
                Context context,
                Channel connection,
                GrpcServerResponse<?, A> response) {
            this.procedure = procedure;
            this.counters = counters;
            this.from = from;
            this.context = context;
            this.connection = connection;
            this.responses = ResponseQueue.of(connection);
            this.response = response;
        }

        /** Handles cancellation by the caller. Must be called on the call's context. */
        void giveUp() {
            isGivenUp = true;
            responses.cancel(this);
        }

        @Override
        public void ok(Supplier<A> message) {
            context.runOnContext(nothing -> {
                outcome = message;
                if (audit != null) {
                    A made = make(message);
                    if (made == null) {
                        return;
                    }
                    outcome = () -> made;
                    audit.accept(made);
                }
                if (!isGivenUp) {
                    responses.add(this);
                }
            });
        }

        /** Builds the response. On error, fails the call and returns null. */
        private @Nullable A make(Supplier<A> message) {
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
            A made = make(() -> complete.apply(message.get()));
            if (made == null) {
                return;
            }
            end(() -> {
                Future<Void> taken = response.write(made);
                // End the call only after the write completes: Vert.x fails if the caller disconnects while the end is
                // queued. The end must precede the next response, which the peer may be slow to read.
                Future<Void> ended = taken.compose(done -> response.end());
                var unused = responses.sent(made.getSerializedSize(), taken);
                return ended;
            });
        }

        @Override
        public void fail(GrpcStatus status, String message) {
            counters.failed(status);
            if (status == GrpcStatus.UNAVAILABLE || status == GrpcStatus.DEADLINE_EXCEEDED) {
                unanswered.run();
            }
            context.runOnContext(nothing ->
                    end(() -> response.status(status).statusMessage(message).end()));
        }

        /**
         * Ends the call. The caller may cancel at any time, in which case the response either throws or returns a
         * failed future, depending on timing.
         */
        private void end(Supplier<Future<Void>> end) {
            try {
                end.get().onFailure(this::gone);
            } catch (IllegalStateException e) {
                gone(e);
            }
        }

        private void gone(Throwable cause) {
            LOG.debug("Caller of {} cancelled or disconnected: {}", procedure, cause.toString());
        }
    }
}
