/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.deser.std.StdDeserializer;
import com.fasterxml.jackson.databind.deser.std.StdScalarDeserializer;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeResolverBuilder;
import com.fasterxml.jackson.databind.jsontype.impl.StdTypeResolverBuilder;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.StdScalarSerializer;
import com.fasterxml.jackson.databind.ser.std.StdSerializer;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import io.headrace.client.Event;
import io.headrace.engine.codec.WireName;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.streams.api.StreamName;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serializes commands and replies between nodes as CBOR (RFC 8949). Record components are written by name, and
 * polymorphic values include their type name. Newer versions may add components, which older nodes ignore, but must not
 * omit any.
 *
 * @param <T> a sealed interface
 */
final class CommandFormat<T> {
    private static final JsonTypeInfo.Value TYPE =
            JsonTypeInfo.Value.construct(JsonTypeInfo.Id.NAME, JsonTypeInfo.As.PROPERTY, "@", null, false, null, null);

    private static final ObjectMapper MAPPER = CBORMapper.builder()
            .annotationIntrospector(new SealedTypeIntrospector())
            .visibility(PropertyAccessor.ALL, Visibility.NONE)
            .visibility(PropertyAccessor.FIELD, Visibility.ANY)
            .visibility(PropertyAccessor.CREATOR, Visibility.ANY)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .addModule(new SimpleModule("headrace")
                    .addSerializer(ByteBuf.class, new ByteBufSerializer())
                    .addDeserializer(ByteBuf.class, new ByteBufDeserializer())
                    .addSerializer(new EventSerializer())
                    .addDeserializer(Event.class, new EventDeserializer())
                    .addKeyDeserializer(StreamName.class, new StreamNameKeyDeserializer()))
            .build();

    private final ObjectWriter writer;
    private final ObjectReader reader;

    CommandFormat(Class<T> type) {
        writer = MAPPER.writerFor(type);
        reader = MAPPER.readerFor(type);
    }

    /** @throws IllegalArgumentException if the value cannot be serialized, which indicates a bug */
    byte[] write(T value) {
        try {
            return writer.writeValueAsBytes(value);
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot serialize " + value.getClass() + ": " + e.getMessage(), e);
        }
    }

    /** @throws IllegalArgumentException if the bytes do not encode a value of the expected type */
    T read(byte[] bytes, int offset, int length) {
        try {
            T value = reader.readValue(bytes, offset, length);
            if (value == null) {
                throw new IllegalArgumentException("cannot deserialize value: unexpected null");
            }
            return value;
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot deserialize value: " + e.getMessage(), e);
        }
    }

    /** Adds the subtype name to every value whose declared type is a sealed interface. */
    private static final class SealedTypeIntrospector extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        public TypeResolverBuilder<?> findTypeResolver(
                MapperConfig<?> config, AnnotatedClass annotated, JavaType baseType) {
            Class<?> type = annotated.getRawType();
            if (type.isInterface() && type.isSealed()) {
                return new StdTypeResolverBuilder(TYPE).init(TYPE, null);
            }
            return super.findTypeResolver(config, annotated, baseType);
        }

        @Override
        public List<NamedType> findSubtypes(Annotated annotated) {
            List<NamedType> types = new ArrayList<>();
            collect(annotated.getRawType(), types);
            return types;
        }

        private static void collect(Class<?> type, List<NamedType> types) {
            if (type == SegmentCommand.Internal.class) {
                return; // never sent to other nodes
            }
            if (type.isSealed()) {
                for (Class<?> permitted : type.getPermittedSubclasses()) {
                    collect(permitted, types);
                }
            } else {
                types.add(new NamedType(type, typeId(type)));
            }
        }

        private static String typeId(Class<?> type) {
            WireName pinned = type.getAnnotation(WireName.class);
            String name = pinned == null ? type.getSimpleName() : pinned.value();
            return type.isMemberClass() ? typeId(type.getEnclosingClass()) + "$" + name : name;
        }

        @Override
        public String findTypeName(AnnotatedClass type) {
            return typeId(type.getRawType());
        }

        @Override
        public @Nullable PropertyName findNameForSerialization(Annotated component) {
            WireName pinned = component.getAnnotation(WireName.class);
            return pinned == null ? null : new PropertyName(pinned.value());
        }

        @Override
        public @Nullable PropertyName findNameForDeserialization(Annotated component) {
            return findNameForSerialization(component);
        }

        @Override
        public String[] findEnumValues(
                MapperConfig<?> config, AnnotatedClass type, Enum<?>[] constants, String[] names) {
            List<String> javaNames = Arrays.stream(constants).map(Enum::name).toList();
            for (AnnotatedField field : type.fields()) {
                WireName pinned = field.getAnnotation(WireName.class);
                if (pinned != null) {
                    names[javaNames.indexOf(field.getName())] = pinned.value();
                }
            }
            return names;
        }
    }

    private static final class ByteBufSerializer extends StdScalarSerializer<ByteBuf> {
        private static final long serialVersionUID = 1L;

        ByteBufSerializer() {
            super(ByteBuf.class);
        }

        @Override
        public void serialize(ByteBuf value, JsonGenerator out, SerializerProvider provider) throws IOException {
            out.writeBinary(ByteBufUtil.getBytes(value));
        }
    }

    private static final class ByteBufDeserializer extends StdScalarDeserializer<ByteBuf> {
        private static final long serialVersionUID = 1L;

        ByteBufDeserializer() {
            super(ByteBuf.class);
        }

        @Override
        public ByteBuf deserialize(JsonParser in, DeserializationContext context) throws IOException {
            return Unpooled.wrappedBuffer(in.getBinaryValue());
        }
    }

    private static final class EventSerializer extends StdSerializer<Event<?>> {
        private static final long serialVersionUID = 1L;

        EventSerializer() {
            super(Event.class, false);
        }

        @Override
        public void serialize(Event<?> value, JsonGenerator out, SerializerProvider provider) throws IOException {
            provider.defaultSerializeValue(EventSnapshot.of(value), out);
        }
    }

    private static final class EventDeserializer extends StdDeserializer<Event<?>> {
        private static final long serialVersionUID = 1L;

        EventDeserializer() {
            super(Event.class);
        }

        @Override
        public Event<?> deserialize(JsonParser in, DeserializationContext context) throws IOException {
            return context.readValue(in, EventSnapshot.class).toEvent();
        }
    }

    /** Parses map keys, which are serialized with {@code toString()}. */
    private static final class StreamNameKeyDeserializer extends KeyDeserializer {
        @Override
        public Object deserializeKey(String key, DeserializationContext context) {
            int slash = key.indexOf('/');
            if (slash < 0) {
                throw new IllegalArgumentException("stream name must have the form scope/stream, got \"" + key + "\"");
            }
            return new StreamName(key.substring(0, slash), key.substring(slash + 1));
        }
    }
}
