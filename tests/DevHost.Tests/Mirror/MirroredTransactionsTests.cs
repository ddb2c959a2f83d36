using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Chaos;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Kafka;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>Transactional applications of all clients while their clusters change roles. The output has what each one saw.</summary>
[Collection(nameof(RunsAlone))]
public sealed class MirroredTransactionsTests(MirroredPair pair, ITestOutputHelper output) : IClassFixture<MirroredPair>, IDisposable
{
    private static readonly TimeSpan Patience = TwoClusters.Patience;
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-operator-").FullName;
    private readonly Clients _clients = new($"{pair.Secondary.Kafka},{pair.Primary.Kafka}");

    [Fact, Tier(Tier.Nightly)]
    public async Task Each_transfer_is_booked_once_through_a_switchover_a_forced_promotion_under_RPO_0_and_a_failback()
    {
        await using (var bank = await StartBankAsync("lossless"))
        {
            using var held = await HoldAsync("held", "switched over");
            await pair.SwitchOverAsync();
            await bank.ProgressAsync("the switchover");
            held.CommitTransaction(Patience);

            await pair.SetMaxLagAsync(0);
            await bank.ProgressAsync("setting RPO 0");
            held.BeginTransaction();
            await held.ProduceAsync("held", Clients.Message("open"));

            await PromoteAsync(bank, PromotionMode.Lossless);

            await held.ProduceAsync("held", Clients.Message("promoted"));
            held.CommitTransaction(Patience);

            await pair.ReattachAsync();
            await pair.SwitchOverAsync();
            await bank.ProgressAsync("the failback");
            await bank.AuditAsync(isLossless: true);
        }

        Assert.Equal(["switched over", "open", "promoted"], Read("held"));
        await AssertEqualAsync();
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task After_an_asynchronous_promotion_each_transfer_is_booked_once_and_no_transaction_stays_open()
    {
        await using (var bank = await StartBankAsync("lossy"))
        {
            using var abandoned = await HoldAsync("abandoned", "open");
            using var held = await HoldAsync("resumed", "aborted by the promotion");
            using var idle = await HoldAsync("idle", "committed");
            idle.CommitTransaction(Patience);
            await MirrorClient.UntilAsync("the cut has the last commit", async () =>
                (await pair.Secondary.SendAsync<ReadResponse>("channels/idle-0/messages", null)).Body?.Messages.Count > 0);

            await PromoteAsync(bank, PromotionMode.Cut);

            held.Produce("resumed", Clients.Message("rejected"));
            Assert.Throws<KafkaTxnRequiresAbortException>(() => held.CommitTransaction(Patience));
            held.AbortTransaction(Patience);
            held.BeginTransaction();
            await held.ProduceAsync("resumed", Clients.Message("promoted"));
            held.CommitTransaction(Patience);
            AssertOffsetsCommitAfterOneAbort(idle, new("idle", 0, 1));
            await bank.AuditAsync(isLossless: false);
        }

        using var producer = _clients.Producer(c => LogIn(c));
        await producer.ProduceAsync("abandoned", Clients.Message("behind"));
        Assert.Equal(["promoted"], Read("resumed"));
        Assert.Equal(["behind"], Read("abandoned"));
        await pair.ReattachAsync();
        await AssertEqualAsync();
    }

    // librdkafka hangs only if it looked for the group's coordinator shortly before the promotion. Some of twenty producers do.
    [Fact, Tier(Tier.Nightly)]
    public async Task Producers_that_are_sending_offsets_when_the_primary_dies_do_not_hang()
    {
        using var consumer = _clients.Consumer(c => LogIn(c).GroupId = "sending");
        var producers = await Task.WhenAll(Enumerable.Range(0, 20).Select(i => HoldAsync($"sending-{i}", "open")));
        using var promoted = new CancellationTokenSource();
        var sent = new ConcurrentDictionary<string, int>(StringComparer.Ordinal);
        var sending = producers.Select(p => Task.Factory.StartNew(() => SendOffsets(p), TaskCreationOptions.LongRunning)).ToList();
        await MirrorClient.UntilAsync("all producers are sending", () => Task.FromResult(sent.Count == producers.Length));

        await pair.Primary.KillEverythingAsync();
        await pair.PromoteAsync();
        await promoted.CancelAsync();

        await Task.WhenAll(sending).WaitAsync(Patience);
        await pair.ReattachAsync();

        void SendOffsets(IProducer<byte[]?, byte[]?> producer)
        {
            var error = Record.Exception(() =>
            {
                for (var offset = 0; !promoted.IsCancellationRequested; offset++)
                {
                    producer.SendOffsetsToTransaction([new("sending-0", 0, offset)], consumer.ConsumerGroupMetadata, Patience);
                    sent[producer.Name] = offset;
                }
            });
            Assert.True(error is null or KafkaTxnRequiresAbortException, $"{error}");
            producer.AbortTransaction(Patience);
            producer.Dispose();
        }
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task Librdkafka_sends_further_offsets_after_a_promotion_has_unlisted_its_coordinator()
    {
        const string Topic = "further";
        await pair.SetMaxLagAsync(0);
        using var consumer = _clients.Consumer(c => LogIn(c).GroupId = Topic);
        var (producer, member) = (await HoldAsync(Topic, "open"), consumer.ConsumerGroupMetadata);
        producer.SendOffsetsToTransaction([new(Topic, 0, 1)], member, Patience);

        await pair.Primary.KillEverythingAsync();
        await pair.PromoteAsync();
        await producer.ProduceAsync(Topic, Clients.Message("promoted"));

        // A call that hangs ignores its timeout, and the producer cannot be disposed of then.
        await Task.Run(() => producer.SendOffsetsToTransaction([new(Topic, 0, 2)], member, Patience)).WaitAsync(Patience);
        producer.CommitTransaction(Patience);
        producer.Dispose();
        await pair.ReattachAsync();
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task Kafkajs_is_fenced_when_a_promotion_has_lost_its_transaction_and_a_new_producer_goes_on()
    {
        const string Topic = "fenced";
        await using var producer = ScriptProducer.Kafkajs(
            $"{pair.Secondary.Kafka},{pair.Primary.Kafka}", "transactional", password: pair.Primary.Secrets.ClientSecret);
        Assert.Equal(ScriptProducer.Ok, await producer.CallAsync("begin"));
        Assert.Equal(["0"], await producer.SendAsync((Topic, "lost")));
        await MirrorClient.UntilAsync("the secondary has the topic", async () =>
            (await pair.Secondary.TopicsAsync()).Any(t => t.Name == Topic)
            && (await pair.Secondary.MirrorAsync()).Cut?.Mode == PromotionMode.Cut);

        await pair.Primary.KillEverythingAsync();
        await pair.PromoteAsync();

        Assert.Equal(["INVALID_PRODUCER_EPOCH"], await producer.SendAsync((Topic, "rejected")));
        Assert.Equal(ScriptProducer.Ok, await producer.CallAsync("begin"));
        await producer.SendAsync((Topic, "promoted"));
        Assert.Equal(ScriptProducer.Ok, await producer.CallAsync("commit"));
        await MirrorClient.UntilAsync("the commit is visible", () => Task.Run(() => Read(Topic).Any()));
        Assert.Equal(["promoted"], Read(Topic));
        await pair.ReattachAsync();
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private T LogIn<T>(T config)
        where T : ClientConfig => Clients.LogIn(config, SaslMechanism.ScramSha256, "confluent", pair.Primary.Secrets.ClientSecret);

    private async Task<Bank> StartBankAsync(string name)
    {
        var connection = LogIn(new ClientConfig { BootstrapServers = $"{pair.Secondary.Kafka},{pair.Primary.Kafka}" });
        var bank = await Bank.StartAsync(name, connection, output);
        await bank.ProgressAsync("the start");
        return bank;
    }

    /// <summary>A producer with an open transaction, which does not time out during the test.</summary>
    private async Task<IProducer<byte[]?, byte[]?>> HoldAsync(string topic, string text)
    {
        var producer = _clients.Producer(c => (LogIn(c).TransactionalId, c.TransactionTimeoutMs) = (topic, 900_000));
        producer.InitTransactions(Patience);
        producer.BeginTransaction();
        await producer.ProduceAsync(topic, Clients.Message(text));
        return producer;
    }

    private void AssertOffsetsCommitAfterOneAbort(IProducer<byte[]?, byte[]?> producer, TopicPartitionOffset offset)
    {
        using var consumer = _clients.Consumer(c => LogIn(c).GroupId = offset.Topic);
        Assert.Throws<KafkaTxnRequiresAbortException>(Commit);
        producer.AbortTransaction(Patience);
        Assert.Equal(Offset.Unset, consumer.Committed([offset.TopicPartition], Patience).Single().Offset);
        Commit();
        Assert.Equal(offset.Offset, consumer.Committed([offset.TopicPartition], Patience).Single().Offset);

        void Commit()
        {
            producer.BeginTransaction();
            producer.SendOffsetsToTransaction([offset], consumer.ConsumerGroupMetadata, Patience);
            producer.CommitTransaction(Patience);
        }
    }

    private IEnumerable<string> Read(string topic) =>
        _clients.ReadAll(topic, 0, c => LogIn(c)).Select(r => Encoding.UTF8.GetString(r.Message.Value!));

    private async Task PromoteAsync(Bank bank, PromotionMode mode)
    {
        await MirrorClient.UntilAsync($"a promotion would be {mode}", async () => (await pair.Secondary.MirrorAsync()).Cut?.Mode == mode);
        bank.Log("killing the primary");
        await pair.Primary.KillEverythingAsync();
        await pair.PromoteAsync();
        await bank.ProgressAsync("the promotion");
        var status = await pair.Primary.MirrorAsync();
        Assert.Equal((mode, 0), (status.Cut!.Mode, status.Transactions!.TornCount));
    }

    private async Task AssertEqualAsync()
    {
        await Mirroring.EqualAsync(pair.Primary, CancellationToken.None);
        var someone = new Operator(_folder, pair.Primary.Secrets.ClientSecret);
        foreach (var cluster in new[] { pair.Primary, pair.Secondary })
        {
            var secrets = Path.Combine(_folder, $"{cluster.ClusterId}.json");
            await File.WriteAllTextAsync(secrets, JsonSerializer.Serialize(cluster.Secrets, BatonJson.Options));
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(secrets, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            }

            var connected = await someone.RunAsync(
                "connect", secrets, "--url", $"{cluster.ControlPlane}", "--gateway", $"{cluster.Gateway}");
            Assert.True(connected.ExitCode == 0, connected.Error);
        }

        var verified = await someone.RunAsync("verify", "a", "b", "--wait", "60");
        Assert.True(verified.ExitCode == 0, verified.Output + verified.Error);
    }
}
