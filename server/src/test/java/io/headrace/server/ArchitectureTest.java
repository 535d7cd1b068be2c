/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaModifier.SYNCHRONIZED;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noCodeUnits;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import io.headrace.codecs.flow.Backoff;
import io.headrace.codecs.flow.ByteBudget;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.Lock;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Enforces module dependencies and forbids certain APIs. */
@AnalyzeClasses(packages = "io.headrace", importOptions = ImportOption.DoNotIncludeTests.class)
final class ArchitectureTest {
    private static final Predicate<String> TRANSPORT = Pattern.compile(
                    "io\\.(netty|grpc|vertx|headrace\\.codecs)|com\\.google")
            .asPredicate();

    /** The Vert.x types that an application shares with the client. */
    private static final Set<String> APPLICATION_TYPES = Set.of(
            "io.vertx.core.Future",
            "io.vertx.core.Vertx",
            "io.vertx.core.buffer.Buffer",
            "io.vertx.core.json.JsonObject",
            "io.vertx.core.tracing.TracingPolicy");

    private static final String GENERATED = "io.headrace.codecs.control..";

    @ArchTest
    static final ArchRule LAYERS = layeredArchitecture()
            .consideringOnlyDependenciesInLayers()
            // All ZooKeeper clients come from one factory.
            .ignoreDependency(
                    resideInAPackage("io.headrace.verticles.zookeeper"),
                    resideInAPackage("io.headrace.persistence.zookeeper"))
            .layer("codecs")
            .definedBy("io.headrace.codecs..")
            .layer("security")
            .definedBy("io.headrace.security..")
            .layer("tiering")
            .definedBy("io.headrace.tiering..")
            .layer("engine")
            .definedBy("io.headrace.engine..")
            .layer("persistence")
            .definedBy("io.headrace.persistence..")
            .layer("verticles")
            .definedBy("io.headrace.verticles..")
            .layer("client")
            .definedBy("io.headrace.client..")
            .layer("formats")
            .definedBy("io.headrace.formats..")
            .layer("bridge")
            .definedBy("io.headrace.bridge..")
            .layer("mirror")
            .definedBy("io.headrace.mirror..")
            .layer("server")
            .definedBy("io.headrace.server..")
            .whereLayer("server")
            .mayNotBeAccessedByAnyLayer()
            .whereLayer("client")
            .mayOnlyBeAccessedByLayers("formats", "bridge", "mirror", "verticles", "server")
            .whereLayer("formats")
            .mayOnlyBeAccessedByLayers("bridge", "verticles", "server")
            .whereLayer("bridge")
            .mayOnlyBeAccessedByLayers("verticles", "server")
            .whereLayer("mirror")
            .mayOnlyBeAccessedByLayers("server")
            .whereLayer("persistence")
            .mayOnlyBeAccessedByLayers("server")
            .whereLayer("verticles")
            .mayOnlyBeAccessedByLayers("server")
            .whereLayer("security")
            .mayOnlyBeAccessedByLayers("verticles", "server")
            .whereLayer("engine")
            .mayOnlyBeAccessedByLayers("persistence", "verticles", "server")
            .whereLayer("tiering")
            .mayOnlyBeAccessedByLayers("engine", "persistence", "mirror", "server");

    @ArchTest
    static final ArchRule ENGINE_HAS_NO_FRAMEWORK_DEPENDENCIES = noClasses()
            .that()
            .resideInAnyPackage("io.headrace.engine..", "io.headrace.codecs..")
            .and()
            .resideOutsideOfPackage(GENERATED)
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.vertx..", "org.apache..", "io.netty.channel..", "java.net..");

    /** These utilities may block, and the connector jars omit them. */
    @ArchTest
    static final ArchRule CLIENT_USES_NO_PLATFORM_UTILITIES = noClasses()
            .that()
            .resideInAnyPackage("io.headrace.client..", "io.headrace.codecs..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.headrace.platform..");

    @ArchTest
    static final ArchRule CLI_USES_NO_SERVER_COMPONENTS = noClasses()
            .that()
            .resideInAnyPackage("io.headrace.server.cli..", "io.headrace.server.settings..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.headrace.verticles..",
                    "io.headrace.bridge..",
                    "io.headrace.engine..",
                    "io.headrace.persistence..");

    @ArchTest
    static final ArchRule COMPONENTS_DO_NOT_USE_THEIR_WIRING = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.headrace.server.launch", "io.headrace.server.node", "io.headrace.verticles.gateway.data")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.headrace.server.node", "io.headrace.verticles.gateway.data");

    /** Deployment agents manage servers from the outside, so only their commands may use them. */
    @ArchTest
    static final ArchRule SERVER_USES_NO_DEPLOYMENT_AGENTS = noClasses()
            .that()
            .resideOutsideOfPackages("io.headrace.server.aws..", "io.headrace.server.kubernetes..")
            .and()
            .haveNameNotMatching(".*\\.launch\\.(Aws|Kubernetes)Commands.*")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.headrace.server.aws..", "io.headrace.server.kubernetes..");

    @ArchTest
    static final ArchRule GATEWAY_PACKAGES_HAVE_NO_CYCLES =
            slices().matching("io.headrace.verticles.gateway.(*)").should().beFreeOfCycles();

    /** The security module contains only rules and tokens; the listeners apply them to connections. */
    @ArchTest
    static final ArchRule SECURITY_HAS_NO_FRAMEWORK_DEPENDENCIES = noClasses()
            .that()
            .resideInAnyPackage("io.headrace.security..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.vertx..", "io.netty..", "org.apache..");

    @ArchTest
    static final ArchRule STORAGE_STAYS_BEHIND_ITS_ADAPTERS = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.headrace.persistence.bookkeeper..",
                    "io.headrace.persistence.ensemble..",
                    "io.headrace.persistence.tls..",
                    "io.headrace.persistence.zookeeper..",
                    "io.headrace.verticles.zookeeper..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.apache.bookkeeper..", "org.apache.zookeeper..");

    @ArchTest
    static final ArchRule ROCKSDB_STAYS_BEHIND_ITS_ADAPTER = noClasses()
            .that()
            .resideOutsideOfPackage("io.headrace.persistence.rocksdb..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.rocksdb..");

    @ArchTest
    static final ArchRule ZSTANDARD_STAYS_BEHIND_ITS_ADAPTER = noClasses()
            .that()
            .resideOutsideOfPackage("io.headrace.tiering.compression..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("com.github.luben..");

    @ArchTest
    static final ArchRule HADOOP_STAYS_BEHIND_ITS_ADAPTER = noClasses()
            .that()
            .resideOutsideOfPackage("io.headrace.tiering.hdfs..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.apache.hadoop..");

    @ArchTest
    static final ArchRule AWS_SDK_STAYS_BEHIND_ITS_ADAPTER = noClasses()
            .that()
            .resideOutsideOfPackage("io.headrace.tiering.s3..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("software.amazon..");

    @ArchTest
    static final ArchRule HAZELCAST_STAYS_BEHIND_ITS_ADAPTER = noClasses()
            .that()
            .resideOutsideOfPackage("io.headrace.verticles.hazelcast")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("com.hazelcast..", "io.vertx.spi.cluster.hazelcast..");

    /** The cluster manager SPI is exempt, because it is a documented extension point. */
    @ArchTest
    static final ArchRule VERTX_INTERNALS_STAY_BEHIND_THEIR_ADAPTERS = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.headrace.client.internal.vertx", "io.headrace.verticles.vertx", "io.headrace.server.vertx")
            .should()
            .dependOnClassesThat(resideInAnyPackage("io.vertx..impl..", "io.vertx..internal..", "io.vertx..spi..")
                    .and(not(resideInAnyPackage("io.vertx.core.spi.cluster", "io.vertx.spi.cluster.hazelcast"))));

    /** The public client API exposes only client, JDK and RxJava types, and {@link #APPLICATION_TYPES}. */
    @ArchTest
    static final ArchRule CLIENT_API_EXPOSES_NO_TRANSPORT_TYPES = noCodeUnits()
            .that()
            .areDeclaredInClassesThat()
            .resideInAnyPackage("io.headrace.client", "io.headrace.client.admin")
            .and()
            .arePublic()
            .should(new ArchCondition<>("expose a transport type") {
                @Override
                public void check(JavaCodeUnit method, ConditionEvents events) {
                    Stream.concat(Stream.of(method.getReturnType()), method.getParameterTypes().stream())
                            .flatMap(type -> type.getAllInvolvedRawTypes().stream())
                            .filter(type -> TRANSPORT.test(type.getPackageName()))
                            .filter(type -> !APPLICATION_TYPES.contains(type.getName()))
                            .forEach(type -> events.add(new SimpleConditionEvent(
                                    method, true, method.getFullName() + " exposes " + type.getName())));
                }
            });

    /** The connectors are not on this class path; their own {@code ConnectorArchitectureTest} has the same rule. */
    @ArchTest
    static final ArchRule TOOLS_USE_ONLY_THE_CLIENT_API_AND_SPI = noClasses()
            .that()
            .resideInAnyPackage("io.headrace.mirror..", "io.headrace.formats..", "io.headrace.bridge..")
            .and()
            .resideOutsideOfPackage("io.headrace.mirror.remote")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.headrace.client.internal..");

    /** The storage implementation is selected by URI, so other modules use only the interface. */
    @ArchTest
    static final ArchRule STORAGE_IMPLEMENTATIONS_ARE_INTERNAL = noClasses()
            .that()
            .resideOutsideOfPackage("io.headrace.tiering..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.headrace.tiering.worker..",
                    "io.headrace.tiering.file..",
                    "io.headrace.tiering.hdfs..",
                    "io.headrace.tiering.s3..");

    @ArchTest
    static final ArchRule ENGINE_NEVER_BLOCKS = noClasses()
            .that()
            .resideInAnyPackage("io.headrace.engine..", "io.headrace.codecs..")
            .should()
            .callMethodWhere(blocks())
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(Lock.class)
            .orShould()
            .dependOnClassesThat()
            .resideInAPackage("java.util.concurrent.locks");

    /** Budgets are shared between threads, so state machines must not use them. */
    @ArchTest
    static final ArchRule ENGINE_USES_NO_CONCURRENCY = noClasses()
            .that()
            .resideInAnyPackage("io.headrace.engine..", "io.headrace.codecs..")
            .and()
            .resideOutsideOfPackage("io.headrace.codecs.flow")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("java.util.concurrent")
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(ByteBudget.class);

    @ArchTest
    static final ArchRule ENGINE_NEVER_LOCKS = noMethods()
            .that()
            .areDeclaredInClassesThat()
            .resideInAnyPackage("io.headrace.engine..", "io.headrace.codecs..")
            .and()
            .areDeclaredInClassesThat()
            .resideOutsideOfPackage(GENERATED)
            // Part of ByteBudget, which the previous rule keeps out of state machines.
            .and()
            .areNotDeclaredIn("io.headrace.codecs.flow.OwnerShares")
            .should()
            .haveModifier(SYNCHRONIZED);

    @ArchTest
    static final ArchRule NO_JAVA_DESERIALIZATION =
            noClasses().should().dependOnClassesThat().haveFullyQualifiedName("java.io.ObjectInputStream");

    /** Time and randomness are injected into state machines so that they can run in the simulator. */
    @ArchTest
    static final ArchRule ENGINE_USES_NO_SYSTEM_CLOCK_OR_RANDOMNESS = noClasses()
            .that()
            .resideInAPackage("io.headrace.engine..")
            .should()
            .callMethod(System.class, "currentTimeMillis")
            .orShould()
            .callMethod(System.class, "nanoTime")
            .orShould()
            .callMethod(Instant.class, "now")
            .orShould()
            .callMethod(UUID.class, "randomUUID")
            .orShould()
            .callMethod(Backoff.class, "nextWithJitter")
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(ThreadLocalRandom.class);

    /** Class names that may occur twice, because two independent modules model the same concept. */
    private static final Set<String> SHARED_NAMES = Stream.of(
                    // Client API values and their persisted counterparts.
                    "ReaderGroupConfiguration RetentionPolicy ScalingPolicy SegmentRange StreamConfiguration StreamCut StreamName",
                    "CombinedStream ScopeConfiguration TableConfiguration TableEntry TableKey Watermark",
                    // Wire replies and partition replies.
                    "SegmentReply TableReply",
                    // Also needed by the client and long-term storage, which do not depend on the engine.
                    "Callback Done Loop",
                    // The standard term for both reader group checkpoints and log checkpoints.
                    "Checkpoint")
            .flatMap(names -> Stream.of(names.split(" ")))
            .collect(Collectors.toSet());

    @ArchTest
    static void requiresUniqueClassNames(JavaClasses all) {
        Map<String, Long> counts = all.stream()
                .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"))
                .filter(not(resideInAnyPackage(GENERATED, "io.headrace.testkit..")))
                .collect(Collectors.groupingBy(JavaClass::getSimpleName, Collectors.counting()));
        assertThat(counts.keySet().stream().filter(name -> counts.getOrDefault(name, 0L) > 1))
                .isSubsetOf(SHARED_NAMES);
    }

    /** The compiler checks nullness only in packages that opt in through package-info.java. */
    @ArchTest
    static void requiresNullMarkedPackageInfo(JavaClasses all) {
        classes()
                .that()
                .resideOutsideOfPackage(GENERATED)
                .should(new ArchCondition<>("be in a package with a @NullMarked package-info") {
                    @Override
                    public void check(JavaClass item, ConditionEvents events) {
                        boolean marked = item.getPackage().isAnnotatedWith(NullMarked.class);
                        events.add(new SimpleConditionEvent(item, marked, item.getPackageName()));
                    }
                })
                .check(all);
    }

    private static DescribedPredicate<JavaCall<?>> blocks() {
        return new DescribedPredicate<>("blocks") {
            private final Set<String> blockingMethods =
                    Set.of("join", "get", "await", "sleep", "wait", "take", "acquire");

            @Override
            public boolean test(JavaCall<?> call) {
                JavaClass owner = call.getTargetOwner();
                return blockingMethods.contains(call.getName())
                        && (owner.isAssignableTo(Future.class)
                                || owner.isAssignableTo(Thread.class)
                                // Match exact packages, because get() on atomics does not block.
                                || owner.getPackageName().equals("java.util.concurrent")
                                || owner.getPackageName().equals("java.util.concurrent.locks")
                                || (owner.isEquivalentTo(Object.class)
                                        && call.getName().equals("wait")));
            }
        };
    }
}
