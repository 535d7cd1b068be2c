/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.StreamName;

/** Is told what a mirror does. On the mirror's loop; must not block. */
public interface MirrorListener {
    /** Bytes of streams that have arrived at the target. */
    void copied(long bytes);

    /** The source has deleted bytes before they were copied. */
    void lost(StreamName stream, long bytes);

    /** Something does not go on, and is tried again from time to time. */
    void trouble(String what, String why);

    /** The same for a reason that does not pass by itself. Once is no proof: the mirror may have been wrong about what the target has. */
    void stuck(String what, String why);
}
