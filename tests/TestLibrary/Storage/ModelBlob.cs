namespace Baton.TestLibrary;

/// <summary>An append blob or a block blob. Bytes that were written never change, so a response can hold them without a copy.</summary>
internal sealed class ModelBlob(string type, string contentType)
{
    public const string AppendType = "AppendBlob";
    public const string BlockType = "BlockBlob";

    private byte[] _bytes = [];

    public string Type => type;

    public string ContentType => contentType;

    public int Length { get; private set; }

    public int Blocks { get; private set; }

    public bool IsSealed { get; set; }

    public string ETag { get; set; } = "";

    public DateTimeOffset Modified { get; set; }

    public ReadOnlyMemory<byte> Content => _bytes.AsMemory(0, Length);

    /// <summary>Changes a copy, so that responses in flight keep their bytes.</summary>
    public void FlipBit(int at)
    {
        _bytes = [.. _bytes];
        _bytes[at] ^= 1;
    }

    public void Append(ReadOnlySpan<byte> block)
    {
        if (Length + block.Length > _bytes.Length)
        {
            Array.Resize(ref _bytes, Math.Max(Length + block.Length, 2 * Length));
        }

        block.CopyTo(_bytes.AsSpan(Length));
        Length += block.Length;
        Blocks++;
    }
}
