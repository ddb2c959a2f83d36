using Baton.Testing;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>Apache Kafka's own client, from the jars that <c>tests/kafka-clients.sh</c> fetches.</summary>
internal static class JavaClient
{
    public const string Program = "java";

    private const string Setting = "BATON_KAFKA_JARS";

    private static readonly string? Folder = Environment.GetEnvironmentVariable(Setting);

    /// <summary>Why its tests are skipped; null where they run.</summary>
    public static string? Missing { get; } = Directory.Exists(Folder) && Directory.EnumerateFiles(Folder, "kafka-clients-*.jar").Any()
        ? null
        : $"{Setting} names no folder with kafka-clients-*.jar: tests/kafka-clients.sh fetches one.";

    /// <summary>What Java is given to run a source file. Short programs start sooner without the optimising compiler.</summary>
    public static string[] Arguments(string source, params string[] arguments) =>
        ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", Path.Combine(Folder!, "*"), Scripts.PathOf(source), .. arguments];
}

/// <summary>A fact that needs Java's client. A long one is also skipped like a <see cref="LongFactAttribute"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class JavaFactAttribute : FactAttribute
{
    public JavaFactAttribute(bool isLong = false) => Skip = isLong && !Sampled.All ? LongFactAttribute.Reason : JavaClient.Missing;
}
