/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.text;

import io.headrace.client.StreamRecord;
import io.headrace.formats.EventLineReader;
import io.headrace.server.settings.IoErrorMessages;
import io.reactivex.rxjava3.core.Emitter;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.schedulers.Schedulers;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads events on demand from files or standard input, holding at most one in memory. Each line is an event or, in
 * whole-file mode, each file.
 */
public final class EventInput {
    /** Maximum event size. Larger events cannot be batched or written in a transaction. */
    public static final int MAX_BYTES = 8 << 20;

    private static final Path STANDARD_INPUT = Path.of("-");
    private static final int MAX_EXCERPT = 60;

    private final Deque<Path> files;
    private final InputStream standardInput;
    private final boolean wholeFiles;
    private final boolean skipsBlankLines;
    private final Function<byte[], StreamRecord<byte[]>> keys;
    private final AtomicLong eventCount = new AtomicLong();

    /** Name of the current input. */
    private String source = "";

    private InputStream input = InputStream.nullInputStream();

    /** Remaining lines of {@code input}, or null in whole-file mode. */
    private @Nullable EventLineReader lines;

    /**
     * Validates all files up front, so that a wrong name is detected before any event is written.
     *
     * @param files the files to read in order; {@code -} or an empty list selects standard input
     * @throws CommandException if a file is unreadable or the routing key options conflict
     */
    public EventInput(List<Path> files, InputStream standardInput, RoutingKeyOptions keys, boolean wholeFiles) {
        this.files = new ArrayDeque<>(files.isEmpty() ? List.of(STANDARD_INPUT) : files);
        this.standardInput = standardInput;
        this.wholeFiles = wholeFiles;
        // Blank lines have no key and should not fail the command.
        this.skipsBlankLines = keys.isConfigured();
        this.keys = keys.extractor();
        files.stream().filter(file -> !file.equals(STANDARD_INPUT)).forEach(this::check);
    }

    private void check(Path file) {
        if (Files.isDirectory(file)) {
            throw CommandException.failed(file + " is a directory; specify files instead, such as " + file + "/*");
        }
        try {
            file.getFileSystem().provider().checkAccess(file, AccessMode.READ);
            if (wholeFiles && Files.size(file) > MAX_BYTES) {
                throw tooLarge(file);
            }
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    private static CommandException unreadable(Object file, IOException cause) {
        return CommandException.failed("cannot read " + file + ": " + IoErrorMessages.describe(cause));
    }

    private static CommandException tooLarge(Object file) {
        return CommandException.failed(file + " is too large; the maximum event size is " + MAX_BYTES + " bytes");
    }

    /** Returns the number of events read so far. */
    public long count() {
        return eventCount.get();
    }

    /** Returns the events. May be subscribed to only once. Blocking reads run on an I/O thread. */
    public Flowable<StreamRecord<byte[]>> flow() {
        return Flowable.<StreamRecord<byte[]>>generate(this::next).subscribeOn(Schedulers.io());
    }

    private void next(Emitter<StreamRecord<byte[]>> emitter) {
        try {
            byte[] event = wholeFiles ? nextFile() : nextLine();
            if (event == null) {
                emitter.onComplete();
            } else {
                StreamRecord<byte[]> keyed = keyed(event);
                eventCount.incrementAndGet();
                emitter.onNext(keyed);
            }
        } catch (IOException e) {
            emitter.onError(unreadable(source, e));
        }
    }

    private StreamRecord<byte[]> keyed(byte[] event) {
        try {
            return keys.apply(event);
        } catch (IllegalArgumentException e) {
            String text = new String(event, StandardCharsets.UTF_8);
            throw CommandException.failed((lines == null ? "" : "line " + lines.lineNumber() + " of ") + source + " "
                    + e.getMessage() + ": "
                    + (text.length() > MAX_EXCERPT ? text.substring(0, MAX_EXCERPT) + "..." : text));
        }
    }

    /** Returns the contents of the next file, or null if no files remain. */
    private byte @Nullable [] nextFile() throws IOException {
        if (!openNext()) {
            return null;
        }
        byte[] event = input.readNBytes(MAX_BYTES + 1);
        if (event.length > MAX_BYTES) {
            throw tooLarge(source);
        }
        return event;
    }

    /** Returns the next line, or null at the end of the last file. */
    private byte @Nullable [] nextLine() throws IOException {
        while (true) {
            EventLineReader from = lines;
            byte[] line = from == null ? null : skipsBlankLines ? from.nextNonBlank() : from.next();
            if (line != null) {
                return line;
            }
            if (!openNext()) {
                return null;
            }
            lines = new EventLineReader(input, MAX_BYTES);
        }
    }

    /** Closes the current file and opens the next. Returns false if no files remain. */
    private boolean openNext() throws IOException {
        input.close();
        Path file = files.poll();
        if (file != null) {
            boolean isStandard = file.equals(STANDARD_INPUT);
            source = isStandard ? "standard input" : file.toString();
            input = isStandard ? standardInput : Files.newInputStream(file);
        }
        return file != null;
    }
}
