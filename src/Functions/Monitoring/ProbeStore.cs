using Azure.Data.Tables;
using Baton.Core.Monitoring.Status;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions.Monitoring;

/// <summary>The input of a probe's orchestration.</summary>
internal sealed record ProbeMessage(long Probe);

/// <summary>
/// The state of all probes, in one row because the triggers run in separate processes. It holds the number of the last probe and, for each
/// part, the highest number that it has handled. A part has passed probe n once its number is n or more.
/// <code>
/// a message that is         effect
/// delivered twice           none: a part's number only rises
/// late                      passes its own probe, never a later one
/// lost                      the part stays pending until it handles a later probe
/// of a probe never started  none: it would pass future probes
/// </code>
/// </summary>
internal sealed class ProbeStore(ControlPlaneTables tables, ConditionalWrite conditional)
{
    private const string Key = "probe";
    private const string Started = "Started";

    /// <summary>Takes the next number.</summary>
    public Task<long> NextAsync(CancellationToken cancellationToken) => RaiseAsync(Started, started => started + 1, cancellationToken);

    /// <summary>Records that a part has handled a probe.</summary>
    public async Task RecordAsync(ProbePart part, long id, CancellationToken cancellationToken)
    {
        // Each status check sends this one. If it needed the table, an outage of the storage would fill the queue's dead letters.
        if (id != QueueBody.NoProbe)
        {
            await RaiseAsync(part.Column, started => id <= started ? id : 0, cancellationToken);
        }
    }

    /// <summary>The state of a probe, or null if it was never started.</summary>
    public async Task<TriggerProbeView?> ReadAsync(long id, CancellationToken cancellationToken) =>
        View(await ReadRowAsync(cancellationToken), id);

    /// <summary>The state of the probe that was started last, or null if there was none.</summary>
    public async Task<TriggerProbeView?> ReadLatestAsync(CancellationToken cancellationToken)
    {
        var row = await ReadRowAsync(cancellationToken);
        return View(row, row.GetInt64(Started) ?? 0);
    }

    private static TriggerProbeView? View(TableEntity row, long id) =>
        id > 0 && id <= row.GetInt64(Started) ? new(id, [.. ProbePart.All.Select(p => p.View(row.GetInt64(p.Column) >= id))]) : null;

    private Task<long> RaiseAsync(string column, Func<long, long> fromStarted, CancellationToken cancellationToken) =>
        conditional.RunAsync(
            "the state of probes",
            async token =>
            {
                var row = await ReadRowAsync(token);
                var number = fromStarted(row.GetInt64(Started) ?? 0);
                if (number > (row.GetInt64(column) ?? 0))
                {
                    var isNew = !row.ContainsKey(Started);
                    row[column] = number;
                    await (isNew
                        ? tables.Operations.AddEntityAsync(row, token)
                        : tables.Operations.UpdateEntityAsync(row, row.ETag, TableUpdateMode.Replace, token));
                }

                return number;
            },
            cancellationToken);

    private async Task<TableEntity> ReadRowAsync(CancellationToken cancellationToken)
    {
        var row = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(Key, Key, cancellationToken: cancellationToken);
        return row.HasValue ? row.Value! : new TableEntity(Key, Key);
    }
}
