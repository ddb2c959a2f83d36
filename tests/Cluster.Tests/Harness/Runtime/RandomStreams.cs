using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Baton.Core.Runtime;

namespace Baton.Cluster.Tests.Harness.Runtime;

/// <summary>
/// Random numbers by name. A stream depends only on the seed and its name, so a draw from one changes no other.
/// <para>
/// Each connection, process, disk and Kafka client has a stream, and so have a host's calls to each service. <c>cluster.Random</c> is for
/// the test's own choices. A new model or background load takes <c>cluster.Streams.Of("its name")</c>.
/// </para>
/// </summary>
internal sealed class RandomStreams(int seed)
{
    private readonly Dictionary<string, Random> _streams = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, IdSource> _ids = new(StringComparer.Ordinal);

    /// <summary>The one stream of this name.</summary>
    public Random Of(string name)
    {
        if (!_streams.TryGetValue(name, out var stream))
        {
            stream = new Random(SeedOf(name));
            _streams.Add(name, stream);
        }

        return stream;
    }

    /// <summary>A new stream for the next of several things with one name, such as a host's processes.</summary>
    public Random Next(string name)
    {
        var number = _counts.GetValueOrDefault(name) + 1;
        _counts[name] = number;
        return new Random(SeedOf($"{name} #{number}"));
    }

    /// <summary>The ids of all processes of a host.</summary>
    public IdSource IdsOf(string host)
    {
        if (!_ids.TryGetValue(host, out var ids))
        {
            ids = IdSource.Seeded(SeedOf($"ids of {host}"));
            _ids.Add(host, ids);
        }

        return ids;
    }

    // A string's own hash code differs between processes.
    private int SeedOf(string name)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{seed} {name}"));
        return BinaryPrimitives.ReadInt32LittleEndian(hash);
    }
}
