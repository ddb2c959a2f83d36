using System.Collections.Concurrent;
using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.TestLibrary;

/// <summary>Clients of Confluent.Kafka as people set them up, and every error that their applications would see.</summary>
internal sealed class Clients(string servers, string? caFile = null)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>What error handlers were told.</summary>
    public ConcurrentQueue<string> Errors { get; } = new();

    /// <summary>A message of a text, without a key.</summary>
    public static Message<byte[]?, byte[]?> Message(string text) => new() { Value = Encoding.UTF8.GetBytes(text) };

    public static T LogIn<T>(T config, SaslMechanism mechanism, string user, string password)
        where T : ClientConfig
    {
        (config.SecurityProtocol, config.SaslMechanism) = (SecurityProtocol.SaslPlaintext, mechanism);
        (config.SaslUsername, config.SaslPassword) = (user, password);
        return config;
    }

    /// <summary>Turns on TLS, unless <paramref name="caFile"/> is null. Call it after <see cref="LogIn"/>.</summary>
    public static T Trust<T>(T config, string? caFile)
        where T : ClientConfig
    {
        if (caFile is not null)
        {
            config.SecurityProtocol = config.SaslUsername is null ? SecurityProtocol.Ssl : SecurityProtocol.SaslSsl;
            config.SslCaLocation = caFile;
        }

        return config;
    }

    public static UserScramCredentialUpsertion Credential(string user, string password) => new()
    {
        User = user,
        Password = Encoding.UTF8.GetBytes(password),
        ScramCredentialInfo = new() { Mechanism = ScramMechanism.ScramSha512, Iterations = 8_192 },
    };

    public static AclBinding Allow(string user, ResourceType type, string name, AclOperation operation) => new()
    {
        Pattern = new() { Type = type, Name = name, ResourcePatternType = ResourcePatternType.Literal },
        Entry = new() { Principal = $"User:{user}", Host = "*", Operation = operation, PermissionType = AclPermissionType.Allow },
    };

    public IProducer<byte[]?, byte[]?> Producer(Action<ProducerConfig>? configure = null)
    {
        var config = new ProducerConfig { BootstrapServers = servers, LingerMs = 1 };
        configure?.Invoke(config);
        return new ProducerBuilder<byte[]?, byte[]?>(Trust(config, caFile)).SetErrorHandler(
            (_, e) => Errors.Enqueue(e.ToString())).SetLogHandler((_, _) => { }).Build();
    }

    public IAdminClient Admin() =>
        new AdminClientBuilder(Trust(new AdminClientConfig { BootstrapServers = servers }, caFile)).SetLogHandler((_, _) => { }).Build();

    public IConsumer<byte[]?, byte[]?> Consumer(Action<ConsumerConfig>? configure = null)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = servers,
            GroupId = "reader",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        };
        configure?.Invoke(config);
        return new ConsumerBuilder<byte[]?, byte[]?>(Trust(config, caFile)).SetErrorHandler(
            (_, e) => Errors.Enqueue(e.ToString())).SetLogHandler((_, _) => { }).Build();
    }

    /// <summary>All messages of a partition, up to the event that says that there are no more.</summary>
    public List<ConsumeResult<byte[]?, byte[]?>> ReadAll(string topic, int partition = 0, Action<ConsumerConfig>? configure = null)
    {
        using var consumer = Consumer(configure);
        consumer.Assign(new TopicPartitionOffset(topic, partition, Offset.Beginning));
        var read = new List<ConsumeResult<byte[]?, byte[]?>>();
        using var limit = new CancellationTokenSource(Patience, TestMachine.Time);
        while (consumer.Consume(limit.Token) is { IsPartitionEOF: false } message)
        {
            read.Add(message);
        }

        consumer.Close();
        return read;
    }
}
