using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Baton.Core.Log.Wal;

namespace Baton.Node.Log.Partitions.Compaction;

/// <summary>
/// The last LSN of each key, in a flat table with linear probing: 22 bytes a key, however long it is. A key is known by a hash of 128 bits,
/// all of which are compared. The seed is random, so that no producer can choose keys that collide.
/// </summary>
internal sealed class KeyOffsets
{
    private const double PlannedLoad = 0.9;

    /// <summary>Leaves room for the rest of the batch that brings the last expected key.</summary>
    private const double MaxLoad = 0.95;

    private readonly long _seed = BinaryPrimitives.ReadInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(long)));
    private readonly int _plannedSlots;
    private Slot[] _slots;
    private long _baseLsn;

    /// <summary>Starts small, since most passes meet far fewer keys than records, and grows to its planned size in one step.</summary>
    public KeyOffsets(int expectedKeys)
    {
        _plannedSlots = (int)(expectedKeys / PlannedLoad);
        _slots = new Slot[Math.Max(64, _plannedSlots / 16)];
    }

    /// <summary>How many keys there are.</summary>
    public int Count { get; private set; }

    /// <summary>Whether a slot can hold the LSN. One behind a promotion's gap may be too far from the first.</summary>
    public bool Reaches(long lsn) => Count == 0 || lsn - _baseLsn <= uint.MaxValue;

    /// <summary>A key has a record at <paramref name="lsn"/>, behind all that were given before.</summary>
    public void Put(string? vchannel, ReadOnlySpan<byte> key, long lsn)
    {
        if (Count == 0)
        {
            // Below every offset of the first batch, in whatever order it has them.
            _baseLsn = lsn - WalRecord.MaxPositions;
        }
        else if (Count >= _slots.Length * MaxLoad)
        {
            Grow();
        }

        var (high, low) = Hash(vchannel, key);
        ref var slot = ref Find(high, low);
        Count += slot.IsEmpty ? 1 : 0;
        slot = new Slot(high, low, checked((uint)(lsn - _baseLsn)));
    }

    /// <summary>Whether the key has a record behind <paramref name="lsn"/>.</summary>
    public bool IsReplaced(string? vchannel, ReadOnlySpan<byte> key, long lsn) => LastLsn(vchannel, key) > lsn;

    private long LastLsn(string? vchannel, ReadOnlySpan<byte> key)
    {
        var (high, low) = Hash(vchannel, key);
        return Find(high, low) is { IsEmpty: false } slot ? _baseLsn + slot.LsnDelta : 0;
    }

    /// <summary>The slot that has the hash, or the empty one where it belongs.</summary>
    private ref Slot Find(ulong high, ulong low)
    {
        for (var at = (int)(high % (ulong)_slots.Length); ; at = at + 1 == _slots.Length ? 0 : at + 1)
        {
            ref var slot = ref _slots[at];
            if (slot.IsEmpty || (slot.High == high && slot.Low == low))
            {
                return ref slot;
            }
        }
    }

    private void Grow()
    {
        var old = _slots;
        _slots = new Slot[Math.Max(_plannedSlots, old.Length + (old.Length / 2))];
        foreach (var slot in old.Where(s => !s.IsEmpty))
        {
            Find(slot.High, slot.Low) = slot;
        }
    }

    // Each vchannel has its own keys.
    private (ulong High, ulong Low) Hash(string? vchannel, ReadOnlySpan<byte> key)
    {
        var seed = vchannel is null ? _seed : (long)XxHash3.HashToUInt64(MemoryMarshal.AsBytes(vchannel.AsSpan()), _seed);
        var hash = XxHash128.HashToUInt128(key, seed);
        return ((ulong)(hash >> 64), (ulong)hash);
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private readonly record struct Slot(ulong High, ulong Low, uint LsnDelta)
    {
        public bool IsEmpty => LsnDelta == 0;
    }
}
