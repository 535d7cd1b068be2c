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
 * Creates mutual TLS handlers for connections between bookies and their clients. BookKeeper's built-in factory
 * would bypass {@link FileKeyManager}. BookKeeper instantiates this class by name.
 */
public final class BookieTlsHandlerFactory implements SecurityHandlerFactory {
    private @Nullable SslContext context;
    private @Nullable ByteBufAllocator allocator;

    /** Returns the name under which BookKeeper looks up the handler. */
    @Override
    public String getHandlerName() {
        return "tls";
    }

    @Override
    @SuppressWarnings("rawtypes") // BookKeeper's interface uses the raw type
    public void init(NodeType type, AbstractConfiguration configuration, ByteBufAllocator bufferAllocator)
            throws SecurityException {
        Path certificate = Path.of(configuration.getString(ProcessCertificate.CERTIFICATE_PROPERTY));
        try {
            KeyManager keys = new FileKeyManager(certificate);
            SslContextBuilder builder = type == NodeType.Client
                    // BookKeeper does not provide the bookie's host name, so it cannot be verified.
                    ? SslContextBuilder.forClient().keyManager(keys).endpointIdentificationAlgorithm(null)
                    // The StartTLS response is sent in plaintext.
                    : SslContextBuilder.forServer(keys).startTls(true);
            context = builder.trustManager(new File(configuration.getString(ProcessCertificate.CA_PROPERTY)))
                    .clientAuth(ClientAuth.REQUIRE)
                    .sslProvider(SslProvider.JDK)
                    .build();
            allocator = bufferAllocator;
        } catch (IOException | IllegalArgumentException e) {
            throw new SecurityException("failed to load the certificate from " + certificate, e);
        }
    }

    @Override
    public SslHandler newTLSHandler() {
        return requireNonNull(context).newHandler(requireNonNull(allocator));
    }
}
