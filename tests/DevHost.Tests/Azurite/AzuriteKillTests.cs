using System.Text.Json.Nodes;
using Azure;
using Azure.Data.Tables;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Specialized;
using Azure.Storage.Queues;
using Baton.DevHost.Azurite;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.Azurite;

/// <summary>Azurite keeps what it acknowledged through SIGKILL. Where a kill must hit one instant, the test leaves its files.</summary>
[Tier(Tier.Gate)]
public sealed class AzuriteKillTests : IAsyncLifetime
{
    private const string Account = "kept";
    private const int RowsPerTransaction = 20;

    private readonly AzuriteAccount _account = AzuriteAccount.Create(Account);
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-azurite-").FullName;
    private AzuriteServer _azurite = null!;

    private string Connection => _azurite.ConnectionString(Account);

    private BlobContainerClient Blobs => new(Connection, "blobs", new BlobClientOptions { Retry = { MaxRetries = 0 } });

    private TableClient Rows => Table("rows");

    private QueueClient Queue => new(Connection, "queue");

    private string TableSnapshot => Path.Combine(_folder, "__azurite_db_table__.json");

    private string TableLog => $"{TableSnapshot}.log";

    public async ValueTask InitializeAsync()
    {
        await StartAsync();
        await Blobs.CreateAsync();
        await Rows.CreateAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _azurite.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Blobs_keep_their_appends_seals_leases_replacements_and_deletions()
    {
        await AppendAsync("log", "a", "b");
        await AppendAsync("replaced", "old", "er");
        await AppendAsync("deleted", "x");
        await RestartAsync();

        await AppendAsync("log", "c", "d");
        await Blobs.GetAppendBlobClient("log").SealAsync();
        await Blobs.GetAppendBlobClient("replaced").CreateAsync();
        await AppendAsync("replaced", "new");
        await Blobs.GetBlobClient("replaced").GetBlobLeaseClient().AcquireAsync(BlobLeaseClient.InfiniteLeaseDuration);
        await Blobs.DeleteBlobAsync("deleted");
        await Blobs.GetBlockBlobClient("staged").StageBlockAsync("AAAA", BinaryData.FromString("block").ToStream());
        var etag = (await Blobs.GetBlobClient("log").GetPropertiesAsync()).Value.ETag;
        await RestartAsync();

        await Blobs.GetBlockBlobClient("staged").CommitBlockListAsync(["AAAA"]);
        Assert.Equal(["log", "replaced", "staged"], Blobs.GetBlobs().Select(b => b.Name), StringComparer.Ordinal);
        Assert.Equal(("abcd", "new", "block"), (await ReadAsync("log"), await ReadAsync("replaced"), await ReadAsync("staged")));
        var log = (await Blobs.GetBlobClient("log").GetPropertiesAsync()).Value;
        Assert.Equal((etag, true), (log.ETag, log.IsSealed));
        Assert.Equal("LeaseIdMissing", (await Assert.ThrowsAsync<RequestFailedException>(() => AppendAsync("replaced", "!"))).ErrorCode);
    }

    [Fact]
    public async Task Tables_keep_their_merges_replacements_rollbacks_and_deletions()
    {
        await AddRowsAsync("deleted", "merged", "replaced");
        await Table("dropped").CreateAsync();
        await Table("dropped").AddEntityAsync(new TableEntity("p", "old"));
        await RestartAsync();

        await Rows.DeleteEntityAsync("p", "deleted");
        await Rows.UpsertEntityAsync(new TableEntity("p", "merged") { ["Value"] = 1 }, TableUpdateMode.Merge);
        await Rows.UpsertEntityAsync(new TableEntity("p", "replaced") { ["Value"] = 2 }, TableUpdateMode.Replace);
        await Assert.ThrowsAsync<TableTransactionFailedException>(() => AddRowsAsync("rolled back", "merged"));
        await Table("dropped").DeleteAsync();
        await Table("dropped").CreateAsync();
        await Table("dropped").AddEntityAsync(new TableEntity("p", "new"));
        await RestartAsync();

        await AddRowsAsync("added");
        Assert.Equal(["added", "merged", "replaced"], RowKeys(), StringComparer.Ordinal);
        Assert.Equal(1, (await Rows.GetEntityAsync<TableEntity>("p", "merged")).Value.GetInt32("Value"));
        Assert.Equal(2, (await Rows.GetEntityAsync<TableEntity>("p", "replaced")).Value.GetInt32("Value"));
        Assert.Equal("new", Assert.Single(Table("dropped").Query<TableEntity>()).RowKey);
    }

    [Fact]
    public async Task Queues_keep_their_messages_receipts_and_deletions()
    {
        await Queue.CreateAsync();
        for (var i = 0; i < 20; i++)
        {
            await Queue.SendMessageAsync("cleared");
        }

        await Queue.ClearMessagesAsync();
        var deleted = (await Queue.SendMessageAsync("deleted")).Value;
        await Queue.DeleteMessageAsync(deleted.MessageId, deleted.PopReceipt);
        await Queue.SendMessageAsync("received");
        var received = (await Queue.ReceiveMessageAsync(TimeSpan.FromHours(1))).Value;
        await Queue.SendMessageAsync("waiting");
        await RestartAsync();

        Assert.Equal("waiting", Assert.Single((await Queue.PeekMessagesAsync(32)).Value).MessageText);
        await Queue.DeleteMessageAsync(received.MessageId, received.PopReceipt);
    }

    [Fact]
    public async Task A_kill_under_load_keeps_acknowledged_appends_and_only_whole_transactions()
    {
        var acknowledged = new int[4];
        await Blobs.GetAppendBlobClient("0").CreateAsync();
        await Blobs.GetAppendBlobClient("1").CreateAsync();
        var writing = Task.WhenAll(
            WriteAsync(0, _ => Blobs.GetAppendBlobClient("0").AppendBlockAsync(new MemoryStream([1]))),
            WriteAsync(1, _ => Blobs.GetAppendBlobClient("1").AppendBlockAsync(new MemoryStream([1]))),
            WriteAsync(2, n => AddRowsAsync([.. Enumerable.Range(0, RowsPerTransaction).Select(row => $"2-{n}-{row}")])),
            WriteAsync(3, n => AddRowsAsync([.. Enumerable.Range(0, RowsPerTransaction).Select(row => $"3-{n}-{row}")])));
        await UntilAsync("every writer has written", () => acknowledged.Min() > 10);

        await _azurite.Process.KillAloneAsync();
        await writing;
        await RestartAsync();

        var rows = RowKeys();
        Assert.Equal(0, rows.Count % RowsPerTransaction);
        int[] stored = [(await ReadAsync("0")).Length, (await ReadAsync("1")).Length, Transactions('2'), Transactions('3')];
        Every.Item(stored.Zip(acknowledged), writer => Assert.InRange(writer.First, writer.Second, writer.Second + 1));

        int Transactions(char writer) => rows.Count(key => key[0] == writer) / RowsPerTransaction;

        Task WriteAsync(int writer, Func<int, Task> write) => Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            while (true)
            {
                await write(acknowledged[writer]);
                Interlocked.Increment(ref acknowledged[writer]);
            }
        });
    }

    [Theory]
    [InlineData("")]
    [ExtraData("\0\0\0\n")]
    public async Task A_torn_last_entry_loses_its_whole_transaction_and_hides_no_later_write(string end)
    {
        await AddRowsAsync("before");
        await AddRowsAsync("torn 1", "torn 2");
        await RestartAsync(() => File.WriteAllText(TableLog, File.ReadAllText(TableLog)[..^10] + end));

        await AddRowsAsync("later");
        await RestartAsync();

        Assert.Equal(["before", "later"], RowKeys(), StringComparer.Ordinal);
    }

    [Fact]
    public async Task A_kill_at_each_step_of_a_save_loses_nothing_and_repeats_nothing()
    {
        var snapshot = Path.Combine(_folder, "__azurite_db_blob__.json");
        var (log, oldLog) = ($"{snapshot}.log", "");
        await AppendAsync("log", "a");
        await RestartAsync();
        await AppendAsync("log", "b");

        // While it writes the draft.
        await RestartAsync(() =>
        {
            oldLog = File.ReadAllText(log);
            File.WriteAllText($"{snapshot}~", File.ReadAllText(snapshot)[..100]);
        });
        Assert.Equal("ab", await ReadAsync("log"));

        // After the rename.
        await RestartAsync(() => File.WriteAllText(log, oldLog));
        Assert.Equal("ab", await ReadAsync("log"));

        // While it resets the log.
        await RestartAsync(() => File.WriteAllText(log, ""));
        Assert.Equal("ab", await ReadAsync("log"));
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_log_is_not_applied_to_what_an_earlier_release_has_saved_since()
    {
        await AddRowsAsync("saved");
        await RestartAsync();
        await Rows.DeleteEntityAsync("p", "saved");

        await RestartAsync(() =>
        {
            var snapshot = JsonNode.Parse(File.ReadAllText(TableSnapshot))!;
            Assert.True(snapshot["options"]!.AsObject().Remove("snapshotId"));
            File.WriteAllText(TableSnapshot, snapshot.ToJsonString());
        });
        await AddRowsAsync("written");
        await RestartAsync();

        Assert.Equal(["saved", "written"], RowKeys(), StringComparer.Ordinal);
    }

    // On Windows a save fails while another program has the file open. Here a folder is in the way of its draft.
    [Fact, Tier(Tier.Nightly)]
    public async Task A_long_log_is_emptied_by_the_first_save_that_succeeds()
    {
        var obstacle = Directory.CreateDirectory($"{TableSnapshot}~");
        for (var i = 0; i < 14; i++)
        {
            await Rows.UpsertEntityAsync(LargeRow("large", 'x'));
        }

        await _azurite.Process.WaitForLineAsync(
            line => line.StartsWith("Failed to save", StringComparison.Ordinal), OneCluster.Patience, CancellationToken.None);
        await AddRowsAsync("after the failure");
        obstacle.Delete();
        await UntilAsync("the log is short", () => LengthOf(TableLog) < 100);
        await AddRowsAsync("after the save");
        await RestartAsync();

        Assert.Equal(["after the failure", "after the save", "large"], RowKeys(), StringComparer.Ordinal);
    }

    // All databases' timers have one period, so the tables have had their turn between two saves of the blobs.
    [Fact, Tier(Tier.Nightly)]
    public async Task Growing_tables_are_saved_only_once_most_of_their_rows_are_deleted()
    {
        var keys = Enumerable.Range(0, 30).Select(n => $"row{n}").ToList();
        var snapshotBytes = LengthOf(TableSnapshot);
        foreach (var key in keys)
        {
            await Rows.AddEntityAsync(LargeRow(key, 'x'));
        }

        await ForceSaveOfBlobsAsync();
        await ForceSaveOfBlobsAsync();
        Assert.Equal(snapshotBytes, LengthOf(TableSnapshot));

        // Together: after a save in between, too little might become obsolete for another.
        await Rows.SubmitTransactionAsync(
            keys.Skip(1).Select(key => new TableTransactionAction(TableTransactionActionType.Delete, new TableEntity("p", key), ETag.All)));
        await UntilAsync("only one row is on disk", () => LengthOf(TableSnapshot) + LengthOf(TableLog) < 1_000_000);
        await RestartAsync();
        Assert.Equal(keys[0], Assert.Single(RowKeys()));
    }

    // A control character takes six bytes in JSON.
    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Tables_open_again_with_more_than_a_string_can_hold()
    {
        const int Count = 240;
        for (var n = 0; n < Count; n++)
        {
            await Rows.AddEntityAsync(LargeRow($"row{n}", '\u0001'));
        }

        await RestartAsync();
        Assert.InRange(LengthOf(TableSnapshot), 512L * 1024 * 1024, long.MaxValue);
        await RestartAsync();

        Assert.Equal(Count, Rows.Query<TableEntity>(select: ["RowKey"]).Count());
    }

    [Fact]
    public async Task The_entry_of_an_append_does_not_grow_with_its_blob()
    {
        var log = Path.Combine(_folder, "__azurite_db_blob__.json.log");
        await AppendAsync("log", [.. Enumerable.Repeat("x", 50)]);
        await RestartAsync();

        await AppendAsync("log", "x");

        Assert.InRange(LengthOf(log), 100, 2_000);
    }

    // The garbage collector runs at each start, and each start writes to new extents.
    [Fact]
    public async Task The_garbage_collector_deletes_only_the_extents_of_deleted_blobs()
    {
        var extents = Path.Combine(_folder, "__blobstorage__");
        await AppendAsync("deleted", "x");
        var garbage = Assert.Single(Directory.GetFiles(extents));
        await RestartAsync();
        await AppendAsync("kept", "y");
        await Blobs.DeleteBlobAsync("deleted");
        await RestartAsync();

        await UntilAsync("the extent is deleted", () => !File.Exists(garbage));
        await RestartAsync();

        Assert.Equal("kept", Assert.Single(Blobs.GetBlobs()).Name);
        Assert.Equal("y", await ReadAsync("kept"));
    }

    [Fact]
    public async Task The_next_emulator_opens_the_folder_only_when_the_last_one_has_exited()
    {
        var arguments = AzuriteServer.Arguments(await AzuriteFolder.FindAsync(CancellationToken.None), Options());
        await using var next = NodeJs.Start(new Processes.ChildProcessStart("next", "node", arguments));
        await next.WaitForLineAsync(l => l.StartsWith("Waiting", StringComparison.Ordinal), OneCluster.Patience, CancellationToken.None);

        await AddRowsAsync("late");
        await _azurite.Process.KillAloneAsync();
        await next.WaitForLineAsync(
            l => l.Contains("Table service is successfully", StringComparison.Ordinal), OneCluster.Patience, CancellationToken.None);
        await next.KillAloneAsync();
        await RestartAsync();

        Assert.Equal("late", Assert.Single(RowKeys()));
    }

    // By a handle: Windows updates the folder's entry of an open file late.
    private static long LengthOf(string file)
    {
        using var handle = File.OpenHandle(file, share: FileShare.ReadWrite);
        return RandomAccess.GetLength(handle);
    }

    private static TableEntity LargeRow(string key, char content)
    {
        var row = new TableEntity("p", key);
        for (var property = 0; property < 20; property++)
        {
            row[$"Text{property}"] = new string(content, 20_000);
        }

        return row;
    }

    private static Task UntilAsync(string what, Func<bool> holds) =>
        ClusterClient.UntilAsync(what, () => Task.FromResult(holds()), OneCluster.Patience, CancellationToken.None);

    private AzuriteOptions Options() => new() { Accounts = [_account], DataFolder = _folder };

    private async Task StartAsync() => _azurite = await AzuriteServer.StartAsync(Options(), CancellationToken.None);

    private async Task RestartAsync(Action? whileDead = null)
    {
        var killed = _azurite;
        await killed.Process.KillAloneAsync();
        whileDead?.Invoke();
        await StartAsync();
        await killed.DisposeAsync();
    }

    private async Task ForceSaveOfBlobsAsync()
    {
        var log = Path.Combine(_folder, "__azurite_db_blob__.json.log");
        var metadata = new Dictionary<string, string>(StringComparer.Ordinal) { ["text"] = new string('x', 8_000) };
        for (var i = 0; i < 600; i++)
        {
            await Blobs.SetMetadataAsync(metadata);
        }

        await UntilAsync("the blobs are saved", () => LengthOf(log) < 3_000_000);
    }

    private TableClient Table(string name) => new(Connection, name, new TableClientOptions { Retry = { MaxRetries = 0 } });

    private List<string> RowKeys() => [.. Rows.Query<TableEntity>().Select(row => row.RowKey)];

    private async Task AddRowsAsync(params string[] keys) => await Rows.SubmitTransactionAsync(
        keys.Select(key => new TableTransactionAction(TableTransactionActionType.Add, new TableEntity("p", key))));

    private async Task AppendAsync(string name, params string[] blocks)
    {
        var blob = Blobs.GetAppendBlobClient(name);
        if (!await blob.ExistsAsync())
        {
            await blob.CreateAsync();
        }

        foreach (var block in blocks)
        {
            await blob.AppendBlockAsync(BinaryData.FromString(block).ToStream());
        }
    }

    private async Task<string> ReadAsync(string name) => (await Blobs.GetBlobClient(name).DownloadContentAsync()).Value.Content.ToString();
}
