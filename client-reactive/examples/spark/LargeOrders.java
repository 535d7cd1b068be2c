/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;

/** Copies large orders to a separate stream, exactly once. See docs/guides/spark.md. */
public class LargeOrders {
    public static void main(String[] args) throws Exception {
        String controller = args.length > 0 ? args[0] : "tcp://127.0.0.1:9090";
        SparkSession spark = SparkSession.builder().master("local[2]").getOrCreate();
        spark.readStream()
                .format("headrace")
                .option("controller", controller)
                .option("subscribe", "shop/orders")
                .option("startingOffsets", "earliest")
                .load()
                .selectExpr("from_json(CAST(value AS STRING), 'customer STRING, amount INT') AS sold")
                .where("sold.amount > 10")
                .selectExpr("sold.customer AS key", "to_json(sold) AS value")
                .writeStream()
                .format("headrace")
                .option("controller", controller)
                .option("stream", "shop/large-orders")
                .option("checkpointLocation", "checkpoint")
                .trigger(Trigger.AvailableNow()) // omit to run until stopped
                .start()
                .awaitTermination();
    }
}
