using System.Security.Cryptography;

namespace Baton.Core.Runtime;

/// <summary>Makes ids that are unique without a record. It is injected, so that a test's seed decides what is sorted by an id.</summary>
public sealed class IdSource
{
    private readonly Random? _seeded;

    private IdSource(Random? seeded) => _seeded = seeded;

    /// <summary>Unguessable ids from the operating system. Every program uses this one.</summary>
    public static IdSource Secure { get; } = new(null);

    /// <summary>Ids that repeat in every run, for a test on one thread. Two sources need different seeds.</summary>
    public static IdSource Seeded(int seed) => new(new Random(seed));

    /// <summary>An id of at least 122 random bits.</summary>
    public Guid NewGuid() => _seeded is null ? Guid.NewGuid() : new Guid(NewBytes(16));

    /// <summary>An id of 1 to 63 random <paramref name="bits"/>. It may be 0.</summary>
    public long NewNumber(int bits) => (long)(BitConverter.ToUInt64(NewBytes(sizeof(ulong))) >> (64 - bits));

    private byte[] NewBytes(int count)
    {
        if (_seeded is null)
        {
            return RandomNumberGenerator.GetBytes(count);
        }

        var bytes = new byte[count];
        _seeded.NextBytes(bytes);
        return bytes;
    }
}
