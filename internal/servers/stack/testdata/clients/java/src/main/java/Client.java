import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Publishes a record, consumes it and commits its offset, and keeps its connections until its input ends. */
public class Client {
  public static void main(String[] args) throws Exception {
    String server = System.getenv("URL").replace("kafka://", "");
    String topic = System.getenv("TOPIC");
    try (var producer = new KafkaProducer<>(Map.of("bootstrap.servers", server, "acks", "all"), new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(
            Map.of("bootstrap.servers", server, "group.id", "kitchen", "auto.offset.reset", "earliest", "enable.auto.commit", false),
            new StringDeserializer(), new StringDeserializer())) {
      producer.send(new ProducerRecord<>(topic, "a")).get();
      consumer.subscribe(List.of(topic));
      while (consumer.poll(Duration.ofSeconds(1)).isEmpty()) {}
      consumer.commitSync();
      System.out.println("ready");
      System.in.readAllBytes();
    }
  }
}
