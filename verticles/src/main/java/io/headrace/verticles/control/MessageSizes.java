/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import java.io.IOException;

/** Estimates the memory for controller messages. The service has no recursive message types. */
final class MessageSizes {
    /** The heap for a nested message, map entry or string, which can take as little as two bytes when encoded. */
    private static final int OBJECT_BYTES = 96;

    private static final int NUMBER_BYTES = 32;

    private MessageSizes() {}

    /**
     * Returns the approximate heap size of a message without decoding it. The decoder must discard unknown fields.
     *
     * @throws IOException if the message is malformed
     */
    static long decodedBytes(Descriptor type, byte[] encoded) throws IOException {
        return encoded.length + overhead(type, CodedInputStream.newInstance(encoded));
    }

    private static long overhead(Descriptor type, CodedInputStream in) throws IOException {
        long bytes = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            if (field == null || WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
                in.skipField(tag);
                bytes += field != null && field.isRepeated() ? NUMBER_BYTES : 0;
            } else if (field.getType() == FieldDescriptor.Type.MESSAGE) {
                int outerLimit = in.pushLimit(in.readRawVarint32());
                bytes += OBJECT_BYTES + overhead(field.getMessageType(), in);
                in.popLimit(outerLimit);
            } else {
                int length = in.readRawVarint32();
                in.skipRawBytes(length);
                bytes += field.isPackable() ? (long) length * NUMBER_BYTES : OBJECT_BYTES;
            }
        }
        return bytes;
    }

    /** Returns whether messages of a type contain a list or map, and can therefore be large. */
    static boolean hasList(Descriptor type) {
        for (FieldDescriptor field : type.getFields()) {
            if (field.isRepeated()
                    || (field.getType() == FieldDescriptor.Type.MESSAGE && hasList(field.getMessageType()))) {
                return true;
            }
        }
        return false;
    }
}
