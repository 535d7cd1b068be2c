/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import java.io.FileNotFoundException;
import java.io.IOException;
import javax.security.sasl.SaslException;
import org.apache.hadoop.fs.ChecksumException;
import org.apache.hadoop.fs.ClusterStorageCapacityExceededException;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.hdfs.protocol.AlreadyBeingCreatedException;
import org.apache.hadoop.hdfs.protocol.DSQuotaExceededException;
import org.apache.hadoop.ipc.RemoteException;
import org.apache.hadoop.security.AccessControlException;
import org.apache.hadoop.security.KerberosAuthException;
import org.jspecify.annotations.Nullable;

/** Translates exceptions of HDFS. Those of the name node come wrapped, and some are wrapped in exceptions of a stream. */
final class HdfsErrors {
    private HdfsErrors() {}

    static StorageException of(String what, IOException e, String storage) {
        if (isUnauthenticated(e)) {
            return new StorageException(
                    Kind.UNAVAILABLE,
                    what + " failed: Kerberos authentication failed (" + firstLine(e)
                            + "); check conf, principal and keytab in the HDFS address, the KDC, and the clocks",
                    e);
        }
        if (find(e, DSQuotaExceededException.class) != null) {
            return new StorageException(
                    Kind.FULL,
                    what + " failed: the space quota of " + storage + " is exhausted (" + firstLine(e)
                            + "). Each open chunk reserves a whole block per replica; raise the quota, lower block-mib"
                            + " in the HDFS address, or delete data if `hdfs dfs -du` shows that it fills the quota",
                    e);
        }
        if (isFull(e)) {
            return new StorageException(
                    Kind.FULL,
                    what + " failed: there is no room left in " + storage + " (" + firstLine(e)
                            + "); raise the quota, or shorten the retention of streams",
                    e);
        }
        if (find(e, ChecksumException.class) != null) {
            return new StorageException(
                    Kind.CORRUPT,
                    what + " failed: every copy is damaged (" + firstLine(e)
                            + "); look at the block with hdfs fsck, and do not delete anything",
                    e);
        }
        if (isFromNameNode(e, "SnapshotException")) {
            return new StorageException(
                    Kind.REFUSED,
                    what + " is not allowed while a snapshot has the files (" + firstLine(e)
                            + "); delete the snapshot to allow it",
                    e);
        }
        if (isFromNameNode(e, "IllegalArgumentException")) {
            return new StorageException(
                    Kind.BAD_REQUEST, what + " is not allowed in HDFS (" + firstLine(e) + "); do without it", e);
        }
        if (isDenied(e)) {
            return new StorageException(
                    Kind.UNAVAILABLE,
                    what + " failed: access was denied (" + firstLine(e) + "); make the server's user the owner of"
                            + " the directory",
                    e);
        }
        return new StorageException(
                Kind.UNAVAILABLE,
                what + " failed (" + firstLine(e) + "); its outcome is unknown. Check " + storage + ", and try again",
                e);
    }

    static boolean isFull(IOException e) {
        return find(e, ClusterStorageCapacityExceededException.class) != null;
    }

    /** Hadoop reports mismatched authentication methods with the same exception as missing permissions. */
    private static boolean isUnauthenticated(IOException e) {
        String message = firstLine(e);
        return find(e, SaslException.class) != null
                || find(e, KerberosAuthException.class) != null
                || message.contains("authentication is not enabled")
                || message.contains("Client cannot authenticate via");
    }

    /** Whether the name node says for certain that there is no such file. */
    static boolean isAbsent(IOException e) {
        return find(e, FileNotFoundException.class) != null;
    }

    /** Whether access was denied, which is also what the name node says when a directory on the way is a file. */
    static boolean isDenied(IOException e) {
        return find(e, AccessControlException.class) != null;
    }

    static boolean isThere(IOException e) {
        return find(e, FileAlreadyExistsException.class) != null || find(e, AlreadyBeingCreatedException.class) != null;
    }

    /** Recognises exceptions of the name node that are known by their names only. */
    private static boolean isFromNameNode(IOException e, String name) {
        return e instanceof RemoteException remote && remote.getClassName().endsWith(name);
    }

    private static <T extends IOException> @Nullable T find(IOException e, Class<T> type) {
        Throwable cause = e;
        while (cause != null) {
            Throwable unwrapped = cause instanceof RemoteException remote ? remote.unwrapRemoteException() : cause;
            if (type.isInstance(unwrapped)) {
                return type.cast(unwrapped);
            }
            cause = cause.getCause();
        }
        return null;
    }

    /** The name node sends its stack trace along with a message. */
    private static String firstLine(IOException e) {
        return e.toString().lines().findFirst().orElse("");
    }
}
