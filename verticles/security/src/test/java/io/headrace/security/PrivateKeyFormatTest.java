/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.pem.Pem;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PKCS8Generator;
import org.bouncycastle.openssl.jcajce.JcaMiscPEMGenerator;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.openssl.jcajce.JceOpenSSLPKCS8EncryptorBuilder;
import org.bouncycastle.openssl.jcajce.JcePEMEncryptorBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PrivateKeyFormatTest {
    private static final BouncyCastleProvider PROVIDER = new BouncyCastleProvider();

    /** Uses Bouncy Castle because, like OpenSSL and unlike the JDK, it names the curve inside an SEC 1 key. */
    private static KeyPair generate(String algorithm) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm, PROVIDER);
        generator.initialize(algorithm.equals("EC") ? 256 : 2048);
        return generator.generateKeyPair();
    }

    private static Object certificate(KeyPair keys) throws Exception {
        X500Name name = new X500Name("CN=test");
        Date now = Date.from(Instant.now());
        return new JcaX509v3CertificateBuilder(name, BigInteger.ONE, now, now, name, keys.getPublic())
                .build(new JcaContentSignerBuilder("SHA256withECDSA")
                        .build(generate("EC").getPrivate()));
    }

    private static byte[] pem(Object... blocks) throws IOException {
        StringWriter text = new StringWriter();
        try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
            for (Object block : blocks) {
                writer.writeObject(block);
            }
        }
        return text.toString().getBytes(StandardCharsets.US_ASCII);
    }

    @ParameterizedTest
    @ValueSource(strings = {"RSA", "EC"})
    void readsTraditionalAndPkcs8Keys(String algorithm) throws Exception {
        KeyPair keys = generate(algorithm);
        byte[] file = pem(keys.getPrivate(), certificate(keys));
        assertThat(new String(file, StandardCharsets.US_ASCII)).contains("BEGIN " + algorithm);
        assertThat(Pem.keyStore(file).size()).isEqualTo(1);
        assertThat(Pem.privateKey(file, file).getAlgorithm()).isEqualTo(algorithm);
        Pem.verifyKeyPair(file, Pem.of(keys.getPrivate()));
    }

    @Test
    void explainsUnusableKeys() throws Exception {
        KeyPair keys = generate("EC");
        PrivateKey key = keys.getPrivate();
        byte[] certificate = pem(certificate(keys));
        char[] password = "example".toCharArray();
        var traditional =
                new JcePEMEncryptorBuilder("AES-128-CBC").setProvider(PROVIDER).build(password);
        var pkcs8 = new JceOpenSSLPKCS8EncryptorBuilder(PKCS8Generator.AES_128_CBC)
                .setProvider(PROVIDER)
                .setPassword(password)
                .build();
        assertRejected(certificate, pem(new JcaMiscPEMGenerator(key, traditional)), "private key is encrypted");
        assertRejected(certificate, pem(new JcaPKCS8Generator(key, pkcs8)), "private key is encrypted");
        assertRejected(certificate, Arrays.copyOf(pem(key), 100), "private key is malformed");
        assertRejected(certificate, certificate, "no private key found");
        assertRejected(certificate, pem(generate("EC").getPrivate()), "private key does not match");
        assertRejected(new byte[0], pem(key), "no PEM certificate found");
    }

    private static void assertRejected(byte[] certificate, byte[] key, String message) {
        assertThatThrownBy(() -> Pem.verifyKeyPair(certificate, key))
                .isInstanceOf(IOException.class)
                .hasMessageStartingWith(message)
                .hasNoCause();
    }
}
