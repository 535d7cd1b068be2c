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
import org.apache.hadoop.hdfs.protocol.NSQuotaExceededException;
import org.apache.hadoop.ipc.RemoteException;
import org.apache.hadoop.security.AccessControlException;
import org.apache.hadoop.security.KerberosAuthException;
import org.jspecify.annotations.Nullable;

/** Translates HDFS exceptions. NameNode exceptions arrive as {@link RemoteException}s, which streams may wrap again. */
final class HdfsErrors {
    private HdfsErrors() {}

    static StorageException translate(String operation, IOException e, String storage) {
        if (isUnauthenticated(e)) {
            return new StorageException(
                    Kind.UNAVAILABLE,
                    operation + " failed: Kerberos authentication failed (" + firstLine(e)
                            + "); check conf, principal and keytab in the HDFS address, the KDC, and the clocks",
                    e);
        }
        if (findCause(e, DSQuotaExceededException.class) != null) {
            return new StorageException(
                    Kind.FULL,
                    operation + " failed: the space quota of " + storage + " is exhausted (" + firstLine(e)
                            + "). Each open chunk reserves a whole block per replica; raise the quota, lower block-mib"
                            + " in the HDFS address, or delete data if `hdfs dfs -du` shows that it fills the quota",
                    e);
        }
        if (findCause(e, NSQuotaExceededException.class) != null) {
            return new StorageException(
                    Kind.FULL,
                    operation + " failed: the name quota of " + storage + " is exhausted (" + firstLine(e)
                            + "); raise it with `hdfs dfsadmin -setQuota`, or delete streams",
                    e);
        }
        if (isRemoteException(e, "MaxDirectoryItemsExceededException")) {
            return new StorageException(
                    Kind.FULL,
                    operation + " failed: a directory in " + storage + " has too many files (" + firstLine(e)
                            + "); raise dfs.namenode.fs-limits.max-directory-items, or delete streams",
                    e);
        }
        if (isFull(e)) {
            return new StorageException(
                    Kind.FULL,
                    operation + " failed: no space left in " + storage + " (" + firstLine(e)
                            + "); raise the quota or reduce stream retention",
                    e);
        }
        if (findCause(e, ChecksumException.class) != null) {
            return new StorageException(
                    Kind.CORRUPT,
                    operation + " failed: all replicas are corrupt (" + firstLine(e)
                            + "); inspect the block with hdfs fsck, and do not delete any files",
                    e);
        }
        if (isRemoteException(e, "SnapshotException")) {
            return new StorageException(
                    Kind.REFUSED,
                    operation + " is not allowed while the files are in a snapshot (" + firstLine(e)
                            + "); delete the snapshot",
                    e);
        }
        if (isRemoteException(e, "IllegalArgumentException")) {
            return new StorageException(
                    Kind.BAD_REQUEST, operation + " is not allowed by HDFS (" + firstLine(e) + ")", e);
        }
        if (isDenied(e)) {
            return new StorageException(
                    Kind.UNAVAILABLE,
                    operation + " failed: access denied (" + firstLine(e)
                            + "); make the server's user the owner of the directory",
                    e);
        }
        return new StorageException(
                Kind.UNAVAILABLE,
                operation + " failed (" + firstLine(e) + ") and the outcome is unknown; check " + storage
                        + " and retry",
                e);
    }

    private static boolean isFull(IOException e) {
        return findCause(e, ClusterStorageCapacityExceededException.class) != null;
    }

    /** Hadoop reports mismatched authentication methods with the same exception as missing permissions. */
    private static boolean isUnauthenticated(IOException e) {
        String message = firstLine(e);
        return findCause(e, SaslException.class) != null
                || findCause(e, KerberosAuthException.class) != null
                || message.contains("authentication is not enabled")
                || message.contains("Client cannot authenticate via");
    }

    /** Returns whether the NameNode confirmed that the file does not exist. */
    static boolean isAbsent(IOException e) {
        return findCause(e, FileNotFoundException.class) != null;
    }

    /**
     * Returns whether access was denied. The NameNode also reports this error when an ancestor of the path is a file.
     */
    static boolean isDenied(IOException e) {
        return findCause(e, AccessControlException.class) != null;
    }

    static boolean isAlreadyExists(IOException e) {
        return findCause(e, FileAlreadyExistsException.class) != null
                || findCause(e, AlreadyBeingCreatedException.class) != null;
    }

    /** Matches NameNode exceptions that can only be identified by class name. */
    private static boolean isRemoteException(IOException e, String name) {
        return e instanceof RemoteException remote && remote.getClassName().endsWith(name);
    }

    private static <T extends IOException> @Nullable T findCause(IOException e, Class<T> type) {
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

    /** Strips the stack trace that the NameNode includes in its messages. */
    private static String firstLine(IOException e) {
        return e.toString().lines().findFirst().orElse("");
    }
}
