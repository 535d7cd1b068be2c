/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
import io.headrace.flink.HeadraceSource;
import io.headrace.flink.StoppingPosition;
import java.util.List;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** Reads the current contents of a stream. See docs/guides/flink.md. */
public class ReadWords {
    public static void main(String[] args) throws Exception {
        HeadraceSource<String> words = HeadraceSource.<String>builder()
                .controller(args.length > 0 ? args[0] : "tcp://127.0.0.1:9090")
                .streams("demo/words")
                .boundedBy(StoppingPosition.latest()) // omit to read indefinitely
                .deserializer(new SimpleStringSchema())
                .build();

        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
        List<String> read = env.fromSource(words, WatermarkStrategy.noWatermarks(), "words")
                .uid("words")
                .executeAndCollect(100);
        System.out.println(read);
    }
}
