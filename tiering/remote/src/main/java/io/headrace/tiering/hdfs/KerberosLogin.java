/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.security.auth.kerberos.KerberosPrincipal;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.security.SecurityUtil;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.security.UserGroupInformation.AuthenticationMethod;
import org.jspecify.annotations.Nullable;

/**
 * Logs this process in to Kerberos. All storages share Hadoop's process-wide login user, because that is the only user whose
 * tickets Hadoop renews, and the user with which it contacts the key server of an encryption zone.
 */
final class KerberosLogin {
    /**
     * Credentials that do not expire.
     *
     * @param principal in {@code name/_HOST@REALM}, {@code _HOST} stands for the fully qualified name of this machine
     */
    record Keytab(String principal, Path file) {}

    private KerberosLogin() {}

    /**
     * Logs in if the configuration requires Kerberos. Blocks until the KDC responds.
     *
     * @param keytab null to use the ticket cache of the operating system user
     * @throws StorageException BAD_REQUEST if the settings are inconsistent, UNAVAILABLE if the login fails
     */
    static synchronized void ensureLoggedIn(Configuration configuration, @Nullable Keytab keytab) {
        try {
            if (SecurityUtil.getAuthenticationMethod(configuration) != AuthenticationMethod.KERBEROS) {
                if (keytab != null) {
                    throw loginFailure(
                            Kind.BAD_REQUEST,
                            "a keytab is specified, but hadoop.security.authentication is not kerberos;"
                                    + " set conf=DIRECTORY to the directory with the cluster's core-site.xml");
                }
                return;
            }
            // Otherwise Hadoop reads its security settings from the class path only.
            UserGroupInformation.setConfiguration(configuration);
            if (keytab != null) {
                logIn(keytab);
            } else if (!UserGroupInformation.getLoginUser().hasKerberosCredentials()) {
                throw loginFailure(
                        Kind.BAD_REQUEST,
                        "no ticket found; add principal=NAME&keytab=FILE to the HDFS address, or run" + " kinit");
            }
        } catch (IOException | IllegalArgumentException e) {
            throw new StorageException(
                    Kind.UNAVAILABLE,
                    "Kerberos login failed (" + String.valueOf(e.getMessage()).strip()
                            + "); check that the keytab contains the principal's current key (klist -k), that"
                            + " krb5.conf specifies a reachable KDC, and that the clocks are synchronized",
                    e);
        }
    }

    private static void logIn(Keytab keytab) throws IOException {
        if (!Files.isReadable(keytab.file())) {
            throw loginFailure(
                    Kind.BAD_REQUEST,
                    "the keytab " + keytab.file() + " is not readable; check its path and permissions");
        }
        String principal = new KerberosPrincipal(SecurityUtil.getServerPrincipal(keytab.principal(), "")).getName();
        UserGroupInformation current = UserGroupInformation.getLoginUser();
        if (!current.isFromKeytab()) {
            UserGroupInformation.loginUserFromKeytab(principal, keytab.file().toString());
        } else if (!current.getUserName().equals(principal)) {
            throw loginFailure(
                    Kind.BAD_REQUEST,
                    "this process is already logged in as " + current.getUserName() + ", not " + principal
                            + "; use the same principal in all HDFS addresses");
        }
    }

    private static StorageException loginFailure(Kind kind, String reason) {
        return new StorageException(kind, "Kerberos login failed: " + reason);
    }
}
