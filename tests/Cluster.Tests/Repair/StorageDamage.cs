using System.Text.RegularExpressions;

namespace Baton.Cluster.Tests.Repair;

/// <summary>What happens to a blob, or to a row's binary value.</summary>
public enum Harm
{
    Delete,

    /// <summary>The last bytes are gone. The cut is inside a block, since one between two looks like a log that ended there.</summary>
    CutEnd,

    /// <summary>Bytes in the middle are zeros.</summary>
    Zero,
}

/// <summary>One harm to one blob or row of the logs.</summary>
/// <param name="Store">The container or table.</param>
/// <param name="Name">The blob's name, or the row's two keys with a slash between them.</param>
/// <param name="Harm">What happens to it.</param>
internal sealed partial record StorageDamage(string Store, string Name, Harm Harm)
{
    public const string Segments = "wal", Snapshots = "snapshots", Manifests = "WalManifests", Journals = "WalJournals";

    private const int CutBytes = 7, ZeroedBytes = 175;

    /// <summary>The same for all blobs or rows that differ only in their numbers.</summary>
    public string Kind => $"{Store}/{Numbers.Replace(Name, "N")}";

    [GeneratedRegex("[0-9]+", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Numbers { get; }

    /// <summary>Every harm to everything that the logs have stored.</summary>
    public static List<StorageDamage> All(ModelAccount account)
    {
        var blobs = from container in new[] { Segments, Snapshots }
                    from blob in account.Blobs(container)
                    select (Store: container, Name: blob.Key, HasBytes: blob.Value.Length > 0);
        var rows = from table in new[] { Manifests, Journals }
                   from row in account.Table(table)?.Rows ?? []
                   select (Store: table, Name: NameOf(row), HasBytes: row.Properties.Values.Any(value => value is byte[]));
        return
        [
            .. from stored in blobs.Concat(rows)
               from harm in Enum.GetValues<Harm>()
               where stored.HasBytes || harm == Harm.Delete
               select new StorageDamage(stored.Store, stored.Name, harm),
        ];
    }

    public void ApplyTo(ModelAccount account)
    {
        if (account.Table(Store) is { } table)
        {
            var row = table.Rows.Single(r => NameOf(r) == Name);
            table.Set(row.Key, Harm == Harm.Delete ? null : Harmed(row));
        }
        else if (Harm == Harm.Delete)
        {
            Assert.True(account.Blobs(Store).Remove(Name));
        }
        else
        {
            var blob = account.Blobs(Store)[Name];
            blob.Overwrite(Harmed(blob.Read(0, blob.Length)));
        }
    }

    public override string ToString() => $"{Harm} {Store}/{Name}";

    private static string NameOf(ModelRow row) => $"{row.Key.Partition}/{row.Key.Row}";

    private ModelRow Harmed(ModelRow row)
    {
        var (name, value) = row.Properties.Last(property => property.Value is byte[]);
        var properties = new Dictionary<string, object>(row.Properties, StringComparer.Ordinal) { [name] = Harmed((byte[])value) };

        // With its old version, the row's writer would replace it without noticing.
        return row with { Properties = properties, ETag = "W/\"harmed\"" };
    }

    private byte[] Harmed(byte[] bytes)
    {
        if (Harm == Harm.CutEnd)
        {
            return bytes[..^CutBytes];
        }

        byte[] zeroed = [.. bytes];
        zeroed.AsSpan(bytes.Length / 2, Math.Min(ZeroedBytes, bytes.Length / 2)).Clear();
        return zeroed;
    }
}
