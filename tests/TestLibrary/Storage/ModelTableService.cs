using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Baton.TestLibrary;

/// <summary>The tables of a <see cref="ModelAccount"/>, which holds the lock.</summary>
internal sealed class ModelTableService
{
    private const int MaxPage = 1_000;
    private const int MaxOperations = 100;
    private const int MaxBatchBytes = 4 * 1024 * 1024;

    private static readonly TableResponse NoContent = new(204);
    private static readonly TableResponse NoTable = TableResponse.Error(404, "TableNotFound", "The table specified does not exist.");
    private static readonly TableResponse NotFound = TableResponse.Error(404, "ResourceNotFound", "The specified resource does not exist.");
    private static readonly TableResponse Exists = TableResponse.Error(409, "EntityAlreadyExists", "The specified entity already exists.");
    private static readonly TableResponse Changed =
        TableResponse.Error(412, "UpdateConditionNotSatisfied", "The update condition specified in the request was not satisfied.");

    private readonly Dictionary<string, ModelTable> _tables = new(StringComparer.OrdinalIgnoreCase);
    private long _writes;

    /// <summary>Null if there is no such table.</summary>
    public ModelTable? Table(string name) => _tables.GetValueOrDefault(name);

    public void CopyFrom(ModelTableService source)
    {
        _writes = source._writes;
        foreach (var (name, table) in source._tables)
        {
            _tables[name] = table.Copy();
        }
    }

    public HttpResponseMessage Serve(StorageRequest request, DateTimeOffset now)
    {
        if (request.Path.Length == 0 || request.Query("comp") is not null)
        {
            throw request.NotModelled();
        }

        if (request.Path == "$batch")
        {
            return Transact(request, now);
        }

        if (request.Path == "Tables" || request.Path.StartsWith("Tables(", StringComparison.Ordinal))
        {
            return ServeTables(request).ToHttp();
        }

        if (request.Method == "GET")
        {
            return Read(request);
        }

        var (response, change) = Plan(request, now);
        change?.Apply();
        return response.ToHttp();
    }

    private TableResponse ServeTables(StorageRequest request)
    {
        if (request.Method == "DELETE")
        {
            return _tables.Remove(request.Path["Tables('".Length..^"')".Length]) ? NoContent : NotFound;
        }

        if (request is not { Method: "POST", Path: "Tables" })
        {
            throw request.NotModelled();
        }

        var name = (string)ModelRow.Parse(request.Body)["TableName"];
        if (name.Length is < 3 or > 63)
        {
            return TableResponse.Error(400, "OutOfRangeInput", "The specified resource name length is not within the permissible limits.");
        }

        if (!char.IsAsciiLetter(name[0]) || !name.All(char.IsAsciiLetterOrDigit))
        {
            return TableResponse.Error(400, "InvalidResourceName", "The specified resource name contains invalid characters.");
        }

        if (!_tables.TryAdd(name, new ModelTable()))
        {
            return TableResponse.Error(409, "TableAlreadyExists", "The table specified already exists.");
        }

        return WantsNoContent(request)
            ? NoContent
            : new TableResponse(201) { Body = Encoding.UTF8.GetBytes($$"""{"TableName":"{{name}}"}""") };
    }

    private HttpResponseMessage Read(StorageRequest request)
    {
        var (table, key) = Address(request);
        if (table is null)
        {
            return NoTable.ToHttp();
        }

        var selected = request.Query("$select") is { Length: > 0 } names ? names.Split(',', StringSplitOptions.TrimEntries) : null;
        if (key is null)
        {
            return Query(request, table, selected);
        }

        return table.Find(key.Value) is { } row
            ? (TableResponse.Json(200, json => row.Write(json, selected)) with { ETag = row.ETag }).ToHttp()
            : NotFound.ToHttp();
    }

    private static HttpResponseMessage Query(StorageRequest request, ModelTable table, string[]? selected)
    {
        var size = request.Query("$top") is { } top ? int.Parse(top, CultureInfo.InvariantCulture) : MaxPage;
        if (size is < 1 or > MaxPage)
        {
            throw StorageRefusal.Invalid($"$top is {size}. It must be 1 to {MaxPage}.");
        }

        var from = new ModelRowKey(FromToken(request.Query("NextPartitionKey")), FromToken(request.Query("NextRowKey")));
        var rows = table.Scan(new RowFilter(request.Query("$filter")), from).Take(size + 1).ToList();
        var response = TableResponse.Json(200, json =>
        {
            json.WriteStartObject();
            json.WriteStartArray("value");
            foreach (var row in rows.Take(size))
            {
                row.Write(json, selected);
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }).ToHttp();
        if (rows.Count > size)
        {
            response.Headers.TryAddWithoutValidation("x-ms-continuation-NextPartitionKey", ToToken(rows[size].Key.Partition));
            response.Headers.TryAddWithoutValidation("x-ms-continuation-NextRowKey", ToToken(rows[size].Key.Row));
        }

        return response;
    }

    // An entity appears only once in a transaction. So each operation can be planned on the table as it was before.
    private HttpResponseMessage Transact(StorageRequest request, DateTimeOffset now)
    {
        if (request.Body.Length > MaxBatchBytes)
        {
            throw new StorageRefusal(413, "RequestBodyTooLarge", "The request body is too large.");
        }

        var (responses, changes) = (new List<TableResponse>(), new List<Change>());
        foreach (var operation in TableBatchFormat.Parse(request.Body))
        {
            var (response, change) = PlanAfter(changes, operation, now);
            if (response.Failure is var (code, message))
            {
                return TableBatchFormat.Write([TableResponse.Error(response.Status, code, $"{changes.Count}:{message}")]);
            }

            responses.Add(response);
            changes.Add(change!);
        }

        changes.ForEach(change => change.Apply());
        return TableBatchFormat.Write(responses);
    }

    private (TableResponse Response, Change? Change) PlanAfter(List<Change> earlier, StorageRequest operation, DateTimeOffset now)
    {
        try
        {
            if (earlier.Count == MaxOperations)
            {
                throw StorageRefusal.Invalid("The batch request operation exceeds the maximum 100 changes per change set.");
            }

            var (response, change) = Plan(operation, now);
            if (change is null)
            {
                return (response, null);
            }

            if (earlier is [var first, ..] && (first.Table != change.Table || first.Key.Partition != change.Key.Partition))
            {
                throw new StorageRefusal(400, "CommandsInBatchActOnDifferentPartitions", "All commands must be in one partition.");
            }

            if (earlier.Exists(other => other.Key == change.Key))
            {
                throw new StorageRefusal(400, "InvalidDuplicateRow", "The batch request contains multiple changes with same row key.");
            }

            return (response, change);
        }
        catch (StorageRefusal refusal)
        {
            return (TableResponse.Error(refusal.Status, refusal.Code, refusal.Message), null);
        }
    }

    // What a write would respond and change. It changes nothing if it fails.
    private (TableResponse Response, Change? Change) Plan(StorageRequest request, DateTimeOffset now)
    {
        var (table, address) = Address(request);
        if ((request.Method, address) is not (("POST", null) or ("PUT" or "PATCH" or "MERGE" or "DELETE", not null)))
        {
            throw request.NotModelled();
        }

        if (table is null)
        {
            return (NoTable, null);
        }

        var properties = request.Method == "DELETE" ? [] : ModelRow.Parse(request.Body);
        properties.Remove("PartitionKey", out var partition);
        properties.Remove("RowKey", out var rowKey);
        var key = address ?? (partition is string p && rowKey is string r
            ? new ModelRowKey(p, r)
            : throw new StorageRefusal(400, "PropertiesNeedValue", "The values are not specified for all properties in the entity."));
        var old = table.Find(key);
        if (Conflict(request, old) is { } conflict)
        {
            return (conflict, null);
        }

        if (request.Method == "DELETE")
        {
            return (NoContent, new Change(table, key, null));
        }

        if (request.Method is "PATCH" or "MERGE" && old is not null)
        {
            foreach (var (name, value) in old.Properties)
            {
                properties.TryAdd(name, value);
            }
        }

        var row = new ModelRow(key, properties, now.UtcDateTime, string.Create(CultureInfo.InvariantCulture, $"W/\"{++_writes}\""));
        row.CheckLimits();
        var response = request.Method == "POST" && !WantsNoContent(request)
            ? TableResponse.Json(201, json => row.Write(json, null))
            : NoContent;
        return (response with { ETag = row.ETag }, new Change(table, key, row));
    }

    private static TableResponse? Conflict(StorageRequest request, ModelRow? old) => (request.Method, request.Header("If-Match")) switch
    {
        ("POST", _) => old is null ? null : Exists,
        ("DELETE", null) => throw new StorageRefusal(400, "MissingRequiredHeader", "If-Match is required."),
        (_, null) => null,
        _ when old is null => NotFound,
        (_, var etag) => etag == "*" || etag == old.ETag ? null : Changed,
    };

    // "name", "name()" or "name(PartitionKey='a',RowKey='b')".
    private (ModelTable? Table, ModelRowKey? Key) Address(StorageRequest request)
    {
        var path = request.Path;
        var at = path.IndexOf('(', StringComparison.Ordinal);
        var table = _tables.GetValueOrDefault(at < 0 ? path : path[..at]);
        if (at < 0 || path.Length == at + "()".Length)
        {
            return (table, null);
        }

        at += "(PartitionKey=".Length;
        var partition = RowFilter.ReadQuoted(path, ref at);
        at += ",RowKey=".Length;
        return (table, new ModelRowKey(partition, RowFilter.ReadQuoted(path, ref at)));
    }

    private static bool WantsNoContent(StorageRequest request) => request.Header("Prefer") == "return-no-content";

    // Never empty and without spaces, which the SDK puts between the two.
    private static string ToToken(string key) => $"1!{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(key))}";

    private static string FromToken(string? token) =>
        token is null ? "" : Encoding.UTF8.GetString(Base64Url.DecodeFromChars(token.AsSpan(2)));

    private sealed record Change(ModelTable Table, ModelRowKey Key, ModelRow? Row)
    {
        public void Apply() => Table.Set(Key, Row);
    }
}
