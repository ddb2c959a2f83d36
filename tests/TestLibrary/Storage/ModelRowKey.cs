namespace Baton.TestLibrary;

/// <summary>The keys of an entity. A table is sorted by them.</summary>
internal readonly record struct ModelRowKey(string Partition, string Row)
{
    private const int MaxLength = 1024;

    public static int Compare(ModelRowKey a, ModelRowKey b) =>
        string.CompareOrdinal(a.Partition, b.Partition) is var order and not 0 ? order : string.CompareOrdinal(a.Row, b.Row);

    public void CheckLimits()
    {
        if (!IsAllowed(Partition) || !IsAllowed(Row))
        {
            throw new StorageRefusal(400, "OutOfRangeInput", "One of the request inputs is out of range.");
        }
    }

    private static bool IsAllowed(string key) =>
        key.Length <= MaxLength && !key.Any(c => c is '/' or '\\' or '#' or '?' || char.IsControl(c));
}
