using System.Globalization;
using System.Text.Json;
using Azure;
using Azure.Data.Tables;
using Azure.Data.Tables.Models;
using Baton.Core.Api;
using Baton.Core.Operations;
using Baton.Functions.Hosting;
using Baton.Storage.Status;
using Operation = Baton.Core.Operations.Operation;

namespace Baton.Functions.Operations;

/// <summary>
/// Table <c>Operations</c>: the record of every workflow that outlives any orchestration instance. Heads are in one partition, with
/// <see cref="OperationPlaces"/> that lead to them; everything else of an operation is in a partition of its own:
/// <c>input</c> (what the next attempt starts with), <c>step-NN-name</c>, <c>note-name</c> (what one attempt decided and every later one
/// must keep to), <c>result</c>.
/// </summary>
internal sealed class OperationStore(ControlPlaneTables tables, TimeProvider time, ConditionalWrite conditional, RecordedTexts texts)
{
    private const string Heads = OperationRow.Heads;
    private const string InputRow = "input";
    private const string ResultRow = "result";
    private const int ReadsAtOnce = 32;

    /// <summary>The operation with its steps, or null.</summary>
    public Task<Operation?> ReadAsync(string id, CancellationToken cancellationToken) =>
        OperationRow.ReadAsync(tables.Operations, id, cancellationToken);

    /// <summary>The head row, or null.</summary>
    public async Task<OperationHead?> ReadHeadAsync(string id, CancellationToken cancellationToken)
    {
        var row = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(Heads, id, cancellationToken: cancellationToken);
        return row.HasValue ? OperationRows.ToHead(row.Value!) : null;
    }

    /// <summary>Every operation that is not finished. The places of those that have ended go with it.</summary>
    public async Task<IReadOnlyList<OperationHead>> ListRunningAsync(CancellationToken cancellationToken)
    {
        var running = new List<OperationHead>();
        foreach (var some in (await OperationPlaces.ListRunningAsync(tables.Operations, cancellationToken)).Chunk(ReadsAtOnce))
        {
            var heads = await Task.WhenAll(some.Select(run => ReadHeadAsync(run.Id, cancellationToken)));
            foreach (var (run, head) in some.Zip(heads))
            {
                if (head is { Running: true } && head.FirstAttempt == run.FirstAttempt)
                {
                    running.Add(head);
                }
                else
                {
                    // Its run is over for good: one that is asked for again has a place of its own.
                    await tables.Operations.DeleteEntityAsync(OperationPlaces.Of(run), ETag.All, cancellationToken);
                }
            }
        }

        return running;
    }

    /// <summary>
    /// Asks for an operation: inserts it, or counts the request on one that runs, or reopens one that is finished where
    /// <paramref name="reopen"/> says so. The input row comes before the head: a head is never without what its next attempt needs.
    /// </summary>
    /// <param name="id">Its id; the same work must get the same id.</param>
    /// <param name="kind">Name of its orchestration.</param>
    /// <param name="input">Input of its orchestration; the first one stays.</param>
    /// <param name="reopen">Which finished operations run again when asked for.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public Task<OperationHead> RequestAsync<T>(string id, string kind, T input, Func<OperationStatus, bool> reopen, CancellationToken cancellationToken) =>
        conditional.RunAsync(
            $"operation {id}",
            async ct =>
            {
                var head = await ReadHeadAsync(id, ct);
                if (head is { Expired: true })
                {
                    await OperationDeletion.RunAsync(tables.Operations, head, ct);
                    head = null;
                }

                if (head is null)
                {
                    await AddRowAsync(id, InputRow, input, ct);
                    var now = time.GetUtcNow();
                    var first = new OperationHead(id, kind, OperationStatus.Running, 1, 1, 1, now, now, null, null, null, default);
                    return await BeginAsync(null, first with { Order = CommandAuthor.Present }, ct);
                }

                if (head.Running)
                {
                    return await ReplaceHeadAsync(head with { Requests = head.Requests + 1, Order = head.Order ?? CommandAuthor.Present }, ct);
                }

                return reopen(head.Status) ? await ReopenAsync(head, ct) : head;
            },
            cancellationToken);

    /// <summary>Decides that the next attempt may start, and shows why the last one was lost. Null when somebody else decided first, or the operation is finished.</summary>
    public async Task<OperationHead?> NextAttemptAsync(OperationHead head, string lost, CancellationToken cancellationToken)
    {
        try
        {
            return await ReplaceHeadAsync(
                head with
                {
                    Attempt = head.Attempt + 1,
                    AttemptAt = time.GetUtcNow(),
                    Error = new ApiError(ApiErrorCode.Unavailable, $"Attempt {head.Attempt} failed: {lost}."),
                },
                cancellationToken);
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            return null;
        }
    }

    /// <summary>The input of its orchestration, as the JSON it was stored as.</summary>
    public async Task<JsonElement> ReadInputAsync(string id, CancellationToken cancellationToken)
    {
        var row = await tables.Operations.GetEntityAsync<TableEntity>(id, InputRow, cancellationToken: cancellationToken);
        return row.Value.GetRequired<JsonElement>();
    }

    /// <summary>Records a step before it starts. A repeat keeps the first time and takes over a new detail.</summary>
    public async Task RecordStepAsync(string id, int number, string name, string? detail, CancellationToken cancellationToken)
    {
        var row = new TableEntity(id, string.Create(CultureInfo.InvariantCulture, $"step-{number:D2}-{name}")) { ["Name"] = name, ["At"] = time.GetUtcNow() };
        detail = detail is null ? null : await texts.RewriteAsync(detail, cancellationToken);
        SetDetail(row, detail);
        try
        {
            await tables.Operations.AddEntityAsync(row, cancellationToken);
        }
        catch (RequestFailedException e) when (e.ErrorCode == TableErrorCode.EntityAlreadyExists)
        {
            if (detail is not null)
            {
                var change = new TableEntity(row.PartitionKey, row.RowKey);
                SetDetail(change, detail);
                await tables.Operations.UpdateEntityAsync(change, ETag.All, TableUpdateMode.Merge, cancellationToken);
            }
        }
    }

    /// <summary>Its steps so far, in order.</summary>
    public Task<IReadOnlyList<OperationStep>> ReadStepsAsync(string id, CancellationToken cancellationToken) =>
        OperationRow.ReadStepsAsync(tables.Operations, id, cancellationToken);

    /// <summary>What an attempt decided, or nothing yet.</summary>
    public Task<T?> ReadNoteAsync<T>(string id, string name, CancellationToken cancellationToken)
        where T : class => ReadRowAsync<T>(id, $"note-{name}", cancellationToken);

    /// <summary>Keeps what this attempt decided, and answers what counts: the first note of that name.</summary>
    public async Task<T> KeepNoteAsync<T>(string id, string name, T note, CancellationToken cancellationToken)
        where T : class
    {
        var isFirst = await AddRowAsync(id, $"note-{name}", note, cancellationToken);
        return isFirst ? note : (await ReadNoteAsync<T>(id, name, cancellationToken))!;
    }

    /// <summary>
    /// Changes a note that says how far the work is, by a pure rule, until the write wins. A rule that answers the same note writes
    /// nothing.
    /// </summary>
    public Task<T> ChangeNoteAsync<T>(string id, string name, Func<T?, T> rule, CancellationToken cancellationToken)
        where T : class =>
        conditional.RunAsync(
            $"note {name} of operation {id}",
            async ct =>
            {
                var stored = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(id, $"note-{name}", cancellationToken: ct);
                var note = stored.HasValue ? stored.Value!.GetRequired<T>() : null;
                var next = rule(note);
                if (!ReferenceEquals(next, note))
                {
                    var row = new TableEntity(id, $"note-{name}");
                    row.SetValue(next);
                    await (stored.HasValue
                        ? tables.Operations.UpdateEntityAsync(row, stored.Value!.ETag, TableUpdateMode.Replace, ct)
                        : tables.Operations.AddEntityAsync(row, ct));
                }

                return next;
            },
            cancellationToken);

    /// <summary>Its result, or nothing yet.</summary>
    public Task<T?> ReadResultAsync<T>(string id, CancellationToken cancellationToken)
        where T : class => ReadRowAsync<T>(id, ResultRow, cancellationToken);

    /// <summary>Keeps the result; the first one stays, and the answer says whether it is this.</summary>
    public Task<bool> KeepResultAsync<T>(string id, T result, CancellationToken cancellationToken) => AddRowAsync(id, ResultRow, result, cancellationToken);

    /// <summary>Whether an instance is an attempt of the operation's present run: its locks are then the operation's.</summary>
    public async Task<bool> IsPresentRunAsync(string id, string instanceId, CancellationToken cancellationToken) =>
        await ReadHeadAsync(id, cancellationToken) is { } head && head.IsAttemptOfThisRun(instanceId);

    /// <summary>Whether an instance works for an operation that runs; else what it does comes too late.</summary>
    public async Task<bool> IsAtWorkAsync(string id, string instanceId, CancellationToken cancellationToken) =>
        await ReadHeadAsync(id, cancellationToken) is { Running: true } head && head.IsAttemptOfThisRun(instanceId);

    /// <summary>
    /// Ends an operation that runs. Answers false, and leaves it running, when it was asked for more often than the end says that it
    /// served. A finished one stays as it is, and so does one that was reopened since.
    /// </summary>
    public Task<bool> FinishAsync(OperationEnd end, CancellationToken cancellationToken) =>
        conditional.RunAsync(
            $"operation {end.OperationId}",
            async ct =>
            {
                var head = await ReadHeadAsync(end.OperationId, ct) ?? throw new InvalidOperationException($"There is no operation {end.OperationId} to finish.");
                if (!head.Running || !head.IsAttemptOfThisRun(end.InstanceId))
                {
                    return true;
                }

                if (head.Requests > end.RequestsServed)
                {
                    return false;
                }

                var error = end.Error is null ? null : end.Error with { Detail = await texts.RewriteAsync(end.Error.Detail, ct) };
                await ReplaceHeadAsync(head with { Status = end.Status, Error = error, FinishedAt = time.GetUtcNow() }, ct);
                return true;
            },
            cancellationToken);

    // Steps and result of the earlier run go first: a crash in between leaves a finished operation without them, and the next request goes on.
    // Notes stay: what an earlier run decided and began is what the next one completes.
    private async Task<OperationHead> ReopenAsync(OperationHead head, CancellationToken cancellationToken)
    {
        var steps = tables.Operations.QueryAsync<TableEntity>(
            OperationRow.StepsOf(head.Id), select: ["PartitionKey", "RowKey"], cancellationToken: cancellationToken);
        await foreach (var row in steps)
        {
            await tables.Operations.DeleteEntityAsync(head.Id, row.RowKey, cancellationToken: cancellationToken);
        }

        await tables.Operations.DeleteEntityAsync(head.Id, ResultRow, cancellationToken: cancellationToken);
        var now = time.GetUtcNow();
        var attempt = head.Attempt + 1;
        return await BeginAsync(
            head,
            head with
            {
                Status = OperationStatus.Running,
                Attempt = attempt,
                FirstAttempt = attempt,
                Requests = 1,
                StartedAt = now,
                AttemptAt = now,
                FinishedAt = null,
                Error = null,
                Order = CommandAuthor.Present,
            },
            cancellationToken);
    }

    // The head and its places are there together, or not at all.
    private async Task<OperationHead> BeginAsync(OperationHead? before, OperationHead head, CancellationToken cancellationToken)
    {
        var place = OperationPlaces.Of(head.Id, head.StartedAt);
        var run = OperationPlaces.Of(new OperationRun(head.Id, head.FirstAttempt));
        var row = OperationRows.ToRow(Heads, head with { Place = place.RowKey });
        List<TableTransactionAction> actions =
        [
            ConditionalWrite.Write(row, before?.ETag ?? default),
            new TableTransactionAction(TableTransactionActionType.UpsertReplace, place),
            new TableTransactionAction(TableTransactionActionType.UpsertReplace, run),
        ];
        if (before?.Place is { } left && left != place.RowKey)
        {
            actions.Add(new TableTransactionAction(TableTransactionActionType.Delete, new TableEntity(Heads, left), ETag.All));
        }

        var written = await tables.Operations.SubmitTransactionAsync(actions, cancellationToken);
        return head with { Place = place.RowKey, ETag = written.Value[0].Headers.ETag ?? default };
    }

    private async Task<OperationHead> ReplaceHeadAsync(OperationHead head, CancellationToken cancellationToken)
    {
        var response = await tables.Operations.UpdateEntityAsync(OperationRows.ToRow(Heads, head), head.ETag, TableUpdateMode.Replace, cancellationToken);
        return head with { ETag = response.Headers.ETag ?? default };
    }

    private async Task<bool> AddRowAsync<T>(string id, string rowKey, T value, CancellationToken cancellationToken)
    {
        var row = new TableEntity(id, rowKey);
        row.SetValue(value);
        try
        {
            await tables.Operations.AddEntityAsync(row, cancellationToken);
            return true;
        }
        catch (RequestFailedException e) when (e.ErrorCode == TableErrorCode.EntityAlreadyExists)
        {
            return false;
        }
    }

    private async Task<T?> ReadRowAsync<T>(string id, string rowKey, CancellationToken cancellationToken)
        where T : class
    {
        var row = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(id, rowKey, cancellationToken: cancellationToken);
        return row.HasValue ? row.Value!.GetRequired<T>() : null;
    }

    private static void SetDetail(TableEntity row, string? detail)
    {
        // A property may hold 32 Ki characters; a detail that long helps nobody.
        const int MaxDetail = 4_000;
        if (detail is not null)
        {
            row["Detail"] = detail.Length <= MaxDetail ? detail : detail[..MaxDetail] + "…";
        }
    }
}
