/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.platform.LogLimiter;
import io.headrace.security.AccessService;
import io.headrace.security.Authorizer;
import io.headrace.verticles.quota.OwnerMonitor;
import io.headrace.verticles.quota.QuotaManager;
import io.vertx.core.Vertx;
import org.slf4j.LoggerFactory;

/** The sessions, quotas and authorizer that the gateway instances of a node share. Thread-safe. */
public final class GatewaySecurity {
    private static final int LOG_LINES_PER_INTERVAL = 20;

    final LogLimiter log = new LogLimiter(LoggerFactory.getLogger(HttpAuthHandler.class), LOG_LINES_PER_INTERVAL);

    /** The requests and WebSocket messages that have been received but not handled. */
    final MemoryLimiter input = new MemoryLimiter(
            "pending requests", new ByteBudget(Runtime.getRuntime().maxMemory() / 8));

    final AccessService access;
    final Authorizer authorizer;
    final QuotaManager quotas;
    final OwnerMonitor owners;
    final BrowserSessionManager sessions;
    final LogoutStore logouts;
    final HourlyLimiter revocations = new HourlyLimiter(LogoutMonitor.MAX_REVOCATIONS_PER_HOUR);

    /** @param vertx the Vert.x instance that runs the gateway */
    public GatewaySecurity(Vertx vertx, AccessService access, LogoutStore logouts, OwnerMonitor owners) {
        this.access = access;
        this.authorizer = new Authorizer(access, denial -> log.warn("{}", denial));
        this.quotas = new QuotaManager(access);
        this.logouts = logouts;
        this.owners = owners;
        owners.register(quotas);
        input.reportTo(owners::register);
        this.sessions = new BrowserSessionManager(vertx, access, logouts);
    }
}
