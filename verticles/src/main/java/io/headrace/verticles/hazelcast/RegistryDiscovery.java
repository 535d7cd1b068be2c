/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.hazelcast;

import com.hazelcast.cluster.Address;
import com.hazelcast.config.properties.PropertyDefinition;
import com.hazelcast.logging.ILogger;
import com.hazelcast.spi.discovery.AbstractDiscoveryStrategy;
import com.hazelcast.spi.discovery.DiscoveryNode;
import com.hazelcast.spi.discovery.DiscoveryStrategy;
import com.hazelcast.spi.discovery.DiscoveryStrategyFactory;
import com.hazelcast.spi.discovery.SimpleDiscoveryNode;
import io.headrace.codecs.node.Endpoint;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives Hazelcast the addresses that the live nodes have registered. Hazelcast asks for them when it joins, and
 * periodically in order to merge a split cluster.
 */
final class RegistryDiscovery implements DiscoveryStrategyFactory {
    private static final Logger LOG = LoggerFactory.getLogger(RegistryDiscovery.class);

    private final Supplier<List<Endpoint>> peers;

    RegistryDiscovery(Supplier<List<Endpoint>> peers) {
        this.peers = peers;
    }

    @Override
    public Class<? extends DiscoveryStrategy> getDiscoveryStrategyType() {
        return Strategy.class;
    }

    @Override
    @SuppressWarnings("rawtypes") // Hazelcast declares the raw type.
    public DiscoveryStrategy newDiscoveryStrategy(
            DiscoveryNode self, ILogger logger, Map<String, Comparable> properties) {
        return new Strategy(logger);
    }

    @Override
    public Collection<PropertyDefinition> getConfigurationProperties() {
        return List.of();
    }

    private final class Strategy extends AbstractDiscoveryStrategy {
        Strategy(ILogger logger) {
            super(logger, Map.of());
        }

        @Override
        public Iterable<DiscoveryNode> discoverNodes() {
            List<DiscoveryNode> found = new ArrayList<>();
            for (Endpoint peer : peers.get()) {
                try {
                    found.add(new SimpleDiscoveryNode(new Address(peer.host(), peer.port())));
                } catch (UnknownHostException e) {
                    LOG.debug("Cannot resolve Hazelcast member {}", peer, e);
                }
            }
            return found;
        }
    }
}
