using System.Globalization;
using System.Text.Json;
using Azure;
using Azure.Data.Tables;
using Azure.Data.Tables.Models;
using Baton.Core.Cluster.Operations;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Runtime;
using Baton.Storage.Status;
using Operation = Baton.Core.Cluster.Operations.Operation;

namespace Baton.Functions.Cluster.Operations;

/// <summary>
/// Table <c>Operations</c>, whose records outlive orchestration instances. One partition holds all heads and their index
/// (<see cref="OperationPlaces"/>). Each operation has its own partition for <c>input</c>, <c>step-NN-name</c>, <c>result</c> and
/// <c>note-name</c>. A note is a decision of one attempt that binds all later ones.
/// </summary>
internal sealed class OperationStore(ControlPlaneTables tables, TimeProvider time, ConditionalWrite conditional, RecordedTexts texts)
{
    private const string Heads = OperationRow.Heads;
    private const string InputRow = "input";
    private const string ResultRow = "result";
    private const int ParallelReads = 32;

    /// <summary>The operation with its steps, or null.</summary>
    public Task<Operation?> ReadAsync(string id, CancellationToken cancellationToken) =>
        OperationRow.ReadAsync(tables.Operations, id, cancellationToken);

    public async Task<OperationHead?> ReadHeadAsync(string id, CancellationToken cancellationToken)
    {
        var row = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(Heads, id, cancellationToken: cancellationToken);
        return row.HasValue ? OperationRows.ToHead(row.Value!) : null;
    }

    /// <summary>Lists the running operations, and deletes the index rows of runs that have ended.</summary>
    public async Task<IReadOnlyList<OperationHead>> ListRunningAsync(CancellationToken cancellationToken)
    {
        var running = new List<OperationHead>();
        foreach (var batch in (await OperationPlaces.ListRunningAsync(tables.Operations, cancellationToken)).Chunk(ParallelReads))
        {
            var heads = await Task.WhenAll(batch.Select(run => ReadHeadAsync(run.Id, cancellationToken)));
            foreach (var (run, head) in batch.Zip(heads))
            {
                if (head is { Running: true } && head.FirstAttempt == run.FirstAttempt)
                {
                    running.Add(head);
                }
                else
                {
                    // This cannot hide a reopened operation, because each run has its own index row.
                    await tables.Operations.DeleteEntityAsync(OperationPlaces.Of(run), ETag.All, cancellationToken);
                }
            }
        }

        return running;
    }

    /// <summary>
    /// Inserts an operation, counts the request if it is running, or reopens it if <paramref name="reopen"/> accepts its status. The same
    /// work must have the same id. The first input is kept. It is written before the head, so that every attempt finds it.
    /// </summary>
    public Task<OperationHead> RequestAsync<T>(
        string id, string kind, T input, Func<OperationStatus, bool> reopen, CancellationToken cancellationToken) =>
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
                    return await BeginAsync(null, first with { Order = CommandAuthor.Current }, ct);
                }

                if (head.Running)
                {
                    var counted = head with { Requests = head.Requests + 1, Order = head.Order ?? CommandAuthor.Current };
                    return await ReplaceHeadAsync(counted, ct);
                }

                return reopen(head.Status) ? await ReopenAsync(head, ct) : head;
            },
            cancellationToken);

    /// <summary>
    /// Claims the next attempt, and records why the last was lost. Returns null if the head has changed since it was read.
    /// </summary>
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

    public async Task<JsonElement> ReadInputAsync(string id, CancellationToken cancellationToken)
    {
        var row = await tables.Operations.GetEntityAsync<TableEntity>(id, InputRow, cancellationToken: cancellationToken);
        return row.Value.GetRequired<JsonElement>();
    }

    /// <summary>Records a step before it starts. A repeat keeps the first time and updates the detail.</summary>
    public async Task RecordStepAsync(string id, int number, string name, string? detail, CancellationToken cancellationToken)
    {
        var rowKey = string.Create(CultureInfo.InvariantCulture, $"step-{number:D2}-{name}");
        var row = new TableEntity(id, rowKey) { ["Name"] = name, ["At"] = time.GetUtcNow() };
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

    public Task<IReadOnlyList<OperationStep>> ReadStepsAsync(string id, CancellationToken cancellationToken) =>
        OperationRow.ReadStepsAsync(tables.Operations, id, cancellationToken);

    public Task<T?> ReadNoteAsync<T>(string id, string name, CancellationToken cancellationToken)
        where T : class => ReadRowAsync<T>(id, $"note-{name}", cancellationToken);

    /// <summary>Stores a note unless one of that name exists, and returns the stored one.</summary>
    public async Task<T> KeepNoteAsync<T>(string id, string name, T note, CancellationToken cancellationToken)
        where T : class
    {
        var isFirst = await AddRowAsync(id, $"note-{name}", note, cancellationToken);
        return isFirst ? note : (await ReadNoteAsync<T>(id, name, cancellationToken))!;
    }

    /// <summary>Updates a progress note by a pure rule, retrying on conflicts. If the rule returns its input, nothing is written.</summary>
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

    public Task<T?> ReadResultAsync<T>(string id, CancellationToken cancellationToken)
        where T : class => ReadRowAsync<T>(id, ResultRow, cancellationToken);

    /// <summary>Stores the result unless there is one. Returns whether this call stored it.</summary>
    public Task<bool> KeepResultAsync<T>(string id, T result, CancellationToken cancellationToken) =>
        AddRowAsync(id, ResultRow, result, cancellationToken);

    /// <summary>Whether the instance belongs to the operation's current run, and so owns its locks.</summary>
    public async Task<bool> IsPresentRunAsync(string id, string instanceId, CancellationToken cancellationToken) =>
        await ReadHeadAsync(id, cancellationToken) is { } head && head.IsAttemptOfThisRun(instanceId);

    /// <summary>Whether the instance belongs to the current run, and that run has not finished.</summary>
    public async Task<bool> IsAtWorkAsync(string id, string instanceId, CancellationToken cancellationToken) =>
        await ReadHeadAsync(id, cancellationToken) is { Running: true } head && head.IsAttemptOfThisRun(instanceId);

    /// <summary>
    /// Finishes a running operation. Returns false, and leaves it running, if it has requests that were not served. An operation that is
    /// finished, or was reopened since, stays unchanged.
    /// </summary>
    public Task<bool> FinishAsync(OperationEnd end, CancellationToken cancellationToken) =>
        conditional.RunAsync(
            $"operation {end.OperationId}",
            async ct =>
            {
                var head = await ReadHeadAsync(end.OperationId, ct)
                    ?? throw new InvalidOperationException($"There is no operation {end.OperationId} to finish.");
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

    // The old steps and result are deleted first. A crash then leaves a finished operation without them, which the next request reopens.
    // Notes stay, because the new run completes what the old one decided.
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
                Order = CommandAuthor.Current,
            },
            cancellationToken);
    }

    // One transaction writes the head and its index rows.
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
        var response = await tables.Operations.UpdateEntityAsync(
            OperationRows.ToRow(Heads, head), head.ETag, TableUpdateMode.Replace, cancellationToken);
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
        // Well below a property's limit of 32 Ki characters.
        const int MaxDetail = 4_000;
        if (detail is not null)
        {
            row["Detail"] = detail.Length <= MaxDetail ? detail : detail[..MaxDetail] + "…";
        }
    }
}
