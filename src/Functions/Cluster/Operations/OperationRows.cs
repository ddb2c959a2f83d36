using System.Text.Json;
using Azure.Data.Tables;
using Baton.Core.Cluster.Operations;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Storage.Status;

namespace Baton.Functions.Cluster.Operations;

/// <summary>Converts between <see cref="OperationHead"/> and its table row.</summary>
internal static class OperationRows
{
    public static TableEntity ToRow(string partition, OperationHead head)
    {
        var row = new TableEntity(partition, head.Id)
        {
            ["Kind"] = head.Kind,
            ["Status"] = head.Status.ToString(),
            ["Attempt"] = head.Attempt,
            ["FirstAttempt"] = head.FirstAttempt,
            ["Requests"] = head.Requests,
            ["StartedAt"] = head.StartedAt,
            ["AttemptAt"] = head.AttemptAt,
        };
        if (head.FinishedAt is { } finishedAt)
        {
            row["FinishedAt"] = finishedAt;
        }

        if (head.Order is { } order)
        {
            OperationRow.Write(row, order);
        }

        if (head.Error is { } error)
        {
            row["Error"] = JsonSerializer.Serialize(error, BatonJson.Options);
        }

        if (head.Place is { } place)
        {
            row["Place"] = place;
        }

        if (head.Expired)
        {
            row[OperationRow.ExpiredColumn] = true;
        }

        return row;
    }

    public static OperationHead ToHead(TableEntity row) => new(
        row.RowKey,
        row.GetString("Kind")!,
        Enum.Parse<OperationStatus>(row.GetString("Status")!),
        row.GetInt32("Attempt")!.Value,
        row.GetInt32("FirstAttempt")!.Value,
        row.GetInt64("Requests")!.Value,
        row.GetDateTimeOffset("StartedAt")!.Value,
        row.GetDateTimeOffset("AttemptAt")!.Value,
        row.GetDateTimeOffset("FinishedAt"),
        row.GetString("Error") is { } error ? JsonSerializer.Deserialize<ApiError>(error, BatonJson.Options) : null,
        row.GetString("Place"),
        row.ETag)
    {
        Order = OperationRow.OrderOf(row),
        Expired = row.ContainsKey(OperationRow.ExpiredColumn),
    };
}
