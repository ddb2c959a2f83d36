namespace Baton.TestLibrary;

/// <summary>An append blob or a block blob.</summary>
internal sealed class ModelBlob(string type, string contentType)
{
    public const string AppendType = "AppendBlob";
    public const string BlockType = "BlockBlob";

    private SparseBytes _bytes = new();

    public string Type => type;

    public string ContentType => contentType;

    public int Length => _bytes.Length;

    public int Blocks { get; private set; }

    public bool IsSealed { get; set; }

    public string ETag { get; set; } = "";

    public DateTimeOffset Modified { get; set; }

    /// <summary>A copy.</summary>
    public byte[] Read(int offset, int count) => _bytes.Read(offset, count);

    public void FlipBit(int at)
    {
        var bytes = Read(0, Length);
        bytes[at] ^= 1;
        Overwrite(bytes);
    }

    /// <summary>Replaces the content, and nothing else.</summary>
    public void Overwrite(byte[] bytes)
    {
        _bytes = new SparseBytes();
        _bytes.Append(bytes);
    }

    public ModelBlob Copy()
    {
        var copy = (ModelBlob)MemberwiseClone();
        copy.Overwrite(Read(0, Length));
        return copy;
    }

    public void Append(ReadOnlySpan<byte> block)
    {
        _bytes.Append(block);
        Blocks++;
    }
}
