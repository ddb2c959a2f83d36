namespace Baton.DevHost.Tests.Kafka;

/// <summary>Apache Kafka's own client, from the jars that <c>tests/kafka-clients.sh</c> fetches.</summary>
internal static class JavaClient
{
    public const string Program = "java";

    /// <summary>What Java is given to run a source file. Short programs start sooner without the optimising compiler.</summary>
    public static string[] Arguments(string source, params string[] arguments) =>
        ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", Path.Combine(Tools.KafkaJars!, "*"), Scripts.PathOf(source), .. arguments];
}
