using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Baton.Core.Log.Wal;

/// <summary>CRC-32C (Castagnoli), by the processor's own instruction where it has one.</summary>
public static class Crc32C
{
    /// <summary>The value before the first byte.</summary>
    public const uint Start = 0xFFFF_FFFF;

    /// <summary>The instruction takes three cycles, and can begin in each: long input goes in three lanes of this length.</summary>
    private const int LaneBytes = 4 * 1024;

    /// <summary>What becomes of each bit of a running value over a lane of zeros. A CRC is linear, so that lanes join by these.</summary>
    private static readonly uint[] BitsOverLane = [.. Enumerable.Range(0, 32).Select(bit => InOneLane(1u << bit, new byte[LaneBytes]))];

    /// <summary>The checksum of <paramref name="bytes"/>.</summary>
    public static uint Compute(ReadOnlySpan<byte> bytes) => Finish(Update(Start, bytes));

    /// <summary>Carries a running value over <paramref name="bytes"/>.</summary>
    public static uint Update(uint running, ReadOnlySpan<byte> bytes)
    {
        for (; BitConverter.IsLittleEndian && bytes.Length >= 3 * LaneBytes; bytes = bytes[(3 * LaneBytes)..])
        {
            const int Words = LaneBytes / sizeof(ulong);
            var words = MemoryMarshal.Cast<byte, ulong>(bytes[..(3 * LaneBytes)]);
            uint second = 0, third = 0;
            for (var i = 0; i < Words; i++)
            {
                running = BitOperations.Crc32C(running, words[i]);
                second = BitOperations.Crc32C(second, words[Words + i]);
                third = BitOperations.Crc32C(third, words[(2 * Words) + i]);
            }

            running = OverLane(OverLane(running) ^ second) ^ third;
        }

        return InOneLane(running, bytes);
    }

    /// <summary>The checksum that a running value stands for.</summary>
    public static uint Finish(uint running) => ~running;

    private static uint OverLane(uint running)
    {
        var over = 0u;
        for (; running != 0; running &= running - 1)
        {
            over ^= BitsOverLane[BitOperations.TrailingZeroCount(running)];
        }

        return over;
    }

    private static uint InOneLane(uint running, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length >= sizeof(ulong))
        {
            running = BitOperations.Crc32C(running, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }

        foreach (var value in bytes)
        {
            running = BitOperations.Crc32C(running, value);
        }

        return running;
    }
}
