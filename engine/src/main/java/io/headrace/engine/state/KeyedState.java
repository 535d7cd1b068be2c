/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

/** A partition's sorted maps, identified by number. When maps share a store, the number is used as the key prefix. */
public interface KeyedState {

    /**
     * Returns the map with the given number, which is initially empty. The number refers to the same map until it is
     * dropped.
     */
    ByteMap map(long number);

    /** Drops a map and all its rows, at a cost independent of the row count. The map number must not be reused. */
    void drop(long number);
}
