using System.Collections.Concurrent;
using Azure.Core;
using Azure.Core.Pipeline;
using Baton.Storage.Tests.Wal.Journals;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Tests.Wal;

/// <summary>Storage calls that get no response and never time out, so that only a copy can complete them.</summary>
public sealed class SilentCallTests(ModelAccounts fixture) : IClassFixture<ModelAccounts>
{
    [Theory]
    [InlineData(Loss.BeforeSending)]
    [InlineData(Loss.Answer)]
    public async Task Writes_rolls_and_takeovers_complete_once_although_the_first_attempt_of_every_call_is_lost(Loss loss)
    {
        var storage = await OpenAsync(new Silence(loss));
        await using var first = new JournalNode(storage);
        await using var second = new JournalNode(storage);

        var log = await first.OpenAsync("ch", 1);
        await log.Append("a").Durable;
        await log.Writer.RollAsync();
        await log.Append("b").Durable;
        var successor = await second.OpenAsync("ch", 2);
        await successor.Writer.FlushAsync(default);

        Assert.Equal(["a", "b"], successor.State.Texts);
        Assert.Equal(["a", "b"], await second.Store.ReadTextsAsync("ch"));
    }

    [Theory]
    [InlineData(Loss.BeforeSending)]
    [InlineData(Loss.Answer)]
    public async Task A_table_segment_gets_its_block_once_although_the_first_attempt_of_every_call_is_lost(Loss loss)
    {
        var table = (await OpenAsync(new Silence(loss))).TableSegments;
        var appender = new WalBlobAppender(table, new WalRetry(WalTestExtensions.Quick, TestMachine.Time), "a");

        await table.CreateAsync("a", default);
        Assert.Equal(AppendOutcome.Appended, (await appender.AppendAsync(new byte[3], default)).Outcome);
        await table.SealAsync("a", default);

        Assert.Equal(3, await table.ReadAsync("a", 0, new byte[9], default));
    }

    [Fact]
    public async Task A_rejection_of_a_copy_does_not_claim_that_nothing_was_written()
    {
        var storage = await OpenAsync(new Silence(Loss.Answer));

        await Assert.ThrowsAsync<WalStorageUncertainException>(
            () => storage.WriteManifestAsync(new WalManifest("ch", 1, "node", "id", []), null, default));
        await Assert.ThrowsAsync<WalStorageUncertainException>(
            () => storage.Segments.AppendAsync("deleted", 0, new byte[1], default));
    }

    private async Task<AzureWalStorage> OpenAsync(Silence silence)
    {
        var options = new StorageOptions { ConnectionString = fixture.NewAccount() };
        var plain = new AzureWalStorage(BatonStorage.Open(options, setup: TestMachine.Connect));
        await Task.WhenAll(plain.PrepareAsync(default), plain.PrepareTableSegmentsAsync(default));

        // A cluster's very first write of the directory lists the journals, and no listing is hedged.
        await plain.WriteDirectoryAsync(JournalDirectory.Empty with { Revision = 1 }, expected: null, default);
        return new AzureWalStorage(BatonStorage.Open(options, Add, Add, hedgeTime: TestMachine.Time));

        void Add(ClientOptions client)
        {
            client.AddPolicy(silence, HttpPipelinePosition.PerCall);
            TestMachine.Connect(client);
        }
    }

    /// <summary>Loses a request, unless the same one is lost already. That one then goes first.</summary>
    private sealed class Silence(Loss loss) : HttpPipelinePolicy
    {
        private readonly ConcurrentDictionary<string, Task> _lost = new(StringComparer.Ordinal);

        public override async ValueTask ProcessAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
        {
            var (request, ct, sent) = (message.Request, message.CancellationToken, new TaskCompletionSource());
            var key = $"{request.Method} {request.Uri}";
            var earlier = _lost.GetOrAdd(key, sent.Task);
            if (earlier != sent.Task)
            {
                await earlier;
                await ProcessNextAsync(message, pipeline);
                return;
            }

            try
            {
                await (loss == Loss.Answer ? ProcessNextAsync(message, pipeline) : ValueTask.CompletedTask);
                sent.SetResult();
                await Task.Delay(Timeout.InfiniteTimeSpan, TestMachine.Time, ct);
            }
            finally
            {
                _lost.TryRemove(key, out _);
                sent.TrySetResult();
            }
        }

        public override void Process(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline) => throw new NotSupportedException();
    }
}
