using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Baton.Node.Partitions.Compaction;

/// <summary>
/// The last LSN of each key. A key is known by a hash of 128 bits, so that it takes about 50 bytes however long it is. The seed is random,
/// so that no producer can choose keys that collide.
/// </summary>
internal sealed class KeyOffsets
{
    private readonly Dictionary<UInt128, long> _lastLsns = [];
    private readonly long _seed = BinaryPrimitives.ReadInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(long)));

    /// <summary>How many keys there are.</summary>
    public int Count => _lastLsns.Count;

    /// <summary>A key has a record at <paramref name="lsn"/>, behind all that were given before.</summary>
    public void Put(string? vchannel, ReadOnlySpan<byte> key, long lsn) => _lastLsns[Hash(vchannel, key)] = lsn;

    /// <summary>Whether the key has a record behind <paramref name="lsn"/>.</summary>
    public bool IsReplaced(string? vchannel, ReadOnlySpan<byte> key, long lsn) => _lastLsns.GetValueOrDefault(Hash(vchannel, key)) > lsn;

    // Each vchannel has its own keys.
    private UInt128 Hash(string? vchannel, ReadOnlySpan<byte> key) => XxHash128.HashToUInt128(
        key, vchannel is null ? _seed : (long)XxHash3.HashToUInt64(MemoryMarshal.AsBytes(vchannel.AsSpan()), _seed));
}
