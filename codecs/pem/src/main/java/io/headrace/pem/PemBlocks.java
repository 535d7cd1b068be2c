/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.pem;

import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;
import org.bouncycastle.util.io.pem.PemWriter;

/** Decodes and encodes PEM blocks with Bouncy Castle. Errors omit their cause, whose message could leak a key. */
final class PemBlocks {
    private static final String KEY_FORMATS = "expected an unencrypted PKCS #8, PKCS #1 or SEC 1 key in PEM format";

    private PemBlocks() {}

    /** Returns the contents of all blocks with the given label. */
    static List<byte[]> decode(String label, byte[] file) throws IOException {
        List<byte[]> contents = new ArrayList<>();
        try (PemReader reader = new PemReader(open(file))) {
            for (PemObject block = reader.readPemObject(); block != null; block = reader.readPemObject()) {
                if (block.getType().equals(label)) {
                    contents.add(block.getContent());
                }
            }
        } catch (IOException | DecoderException e) {
            throw new IOException("certificate or private key is malformed: a PEM block is truncated or not Base64");
        }
        return contents;
    }

    /** Returns the first private key, converted to PKCS #8. */
    static byte[] decodePrivateKey(byte[] file) throws IOException {
        boolean encrypted = false;
        try (PEMParser parser = new PEMParser(open(file))) {
            for (Object block = parser.readObject(); block != null; block = parser.readObject()) {
                if (block instanceof PrivateKeyInfo key) {
                    return key.getEncoded();
                }
                if (block instanceof PEMKeyPair pair) {
                    return pair.getPrivateKeyInfo().getEncoded();
                }
                encrypted |= block instanceof PEMEncryptedKeyPair || block instanceof PKCS8EncryptedPrivateKeyInfo;
            }
        } catch (IOException | IllegalArgumentException | IllegalStateException e) {
            throw new IOException("private key is malformed; " + KEY_FORMATS);
        }
        throw new IOException(
                encrypted
                        ? "private key is encrypted; decrypt it with: openssl pkey -in ENCRYPTED -out DECRYPTED"
                        : "no private key found; " + KEY_FORMATS);
    }

    /** Removes indentation and byte order marks, which would hide the start of a block. */
    private static StringReader open(byte[] file) {
        String text = new String(file, StandardCharsets.UTF_8).replace("\ufeff", "");
        return new StringReader(text.lines().map(String::strip).collect(Collectors.joining("\n")));
    }

    static byte[] encode(String label, byte[] content) throws IOException {
        StringWriter text = new StringWriter();
        try (PemWriter writer = new PemWriter(text)) {
            writer.writeObject(new PemObject(label, content));
        }
        return text.toString().getBytes(StandardCharsets.US_ASCII);
    }
}
