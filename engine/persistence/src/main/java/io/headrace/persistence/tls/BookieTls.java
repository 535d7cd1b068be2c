/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.tls;

import static java.util.Objects.requireNonNull;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import javax.net.ssl.KeyManager;
import org.apache.bookkeeper.conf.AbstractConfiguration;
import org.apache.bookkeeper.tls.SecurityException;
import org.apache.bookkeeper.tls.SecurityHandlerFactory;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts connections between bookies and their clients, both of which show a certificate. BookKeeper's own factory does the
 * same, but only with Bouncy Castle, which nothing else here needs. Made by BookKeeper, which finds it by name.
 */
public final class BookieTls implements SecurityHandlerFactory {
    private @Nullable SslContext context;
    private @Nullable ByteBufAllocator allocator;

    /** BookKeeper looks for the handler under this name. */
    @Override
    public String getHandlerName() {
        return "tls";
    }

    @Override
    @SuppressWarnings("rawtypes") // as BookKeeper declares it
    public void init(NodeType type, AbstractConfiguration configuration, ByteBufAllocator memory)
            throws SecurityException {
        Path certificate = Path.of(configuration.getString(ProcessCertificate.FILE));
        try {
            KeyManager keys = new FileKeyManager(certificate);
            SslContextBuilder builder = type == NodeType.Client
                    // BookKeeper does not tell the name that a bookie has been looked up by.
                    ? SslContextBuilder.forClient().keyManager(keys).endpointIdentificationAlgorithm(null)
                    // The answer that lets the client begin is not encrypted yet.
                    : SslContextBuilder.forServer(keys).startTls(true);
            context = builder.trustManager(new File(configuration.getString(ProcessCertificate.AUTHORITY)))
                    .clientAuth(ClientAuth.REQUIRE)
                    .sslProvider(SslProvider.JDK)
                    .build();
            allocator = memory;
        } catch (IOException | IllegalArgumentException e) {
            throw new SecurityException("the certificate in " + certificate + " cannot be used", e);
        }
    }

    @Override
    public SslHandler newTLSHandler() {
        return requireNonNull(context).newHandler(requireNonNull(allocator));
    }
}
