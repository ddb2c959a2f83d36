using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Baton.Core.Coordination.Groups;

/// <summary>Some partitions of one topic, by its Kafka name.</summary>
public sealed record NamedPartitions(string Topic, IReadOnlyList<int> Partitions);

/// <summary>A classic consumer's metadata in JoinGroup.</summary>
/// <param name="Version">At most the highest that <see cref="ConsumerProtocol"/> knows.</param>
/// <param name="Topics">The topics that it subscribes to.</param>
/// <param name="Owned">The partitions that it keeps while it joins. An eager consumer keeps none.</param>
/// <param name="Generation">The generation in which it got them; −1 if unknown.</param>
/// <param name="RackId">Its rack.</param>
public sealed record ClassicSubscription(
    int Version, IReadOnlyList<string> Topics, IReadOnlyList<NamedPartitions> Owned, int Generation = -1, string? RackId = null);

/// <summary>A classic consumer's assignment in SyncGroup.</summary>
/// <param name="Partitions">Its partitions.</param>
/// <param name="HasUserData">The group's assignor has added data of its own.</param>
public sealed record ClassicAssignment(IReadOnlyList<NamedPartitions> Partitions, bool HasUserData);

/// <summary>
/// The bytes that consumers embed in the classic protocol. Later versions only append fields, so they are read as the highest known one.
/// <code>
/// subscription   version, topics, user data, owned partitions (from 1), generation (from 2), rack (from 3)
/// assignment     version, partitions, user data
/// </code>
/// </summary>
public static class ConsumerProtocol
{
    private const short HighestVersion = 3;
    private const int Null = -1;

    /// <summary>Null if the bytes are something else.</summary>
    public static ClassicSubscription? ReadSubscription(ReadOnlyMemory<byte> bytes)
    {
        var reader = new Reader(bytes);
        var version = Math.Min(reader.Int16(), HighestVersion);
        var topics = reader.List(reader.Name);
        reader.SkipUserData();
        var owned = version >= 1 ? reader.Partitions() : [];
        var generation = version >= 2 ? reader.Int32() : -1;
        var rack = version >= 3 ? reader.Text() : null;
        return reader.HasFailed || version < 0 ? null : new(version, topics, owned, generation, rack is "" ? null : rack);
    }

    /// <summary>Only a subscription's topics. As in Kafka, what follows them may be anything. Null if they are unreadable.</summary>
    public static IReadOnlySet<string>? ReadTopics(ReadOnlyMemory<byte> bytes)
    {
        var reader = new Reader(bytes);
        reader.Int16();
        var topics = reader.List(reader.Name);
        return reader.HasFailed ? null : topics.ToHashSet(StringComparer.Ordinal);
    }

    /// <summary>Null if the bytes are something else. No bytes are no partitions.</summary>
    public static ClassicAssignment? ReadAssignment(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            return new([], HasUserData: false);
        }

        var reader = new Reader(bytes);
        var version = reader.Int16();
        var assignment = new ClassicAssignment(reader.Partitions(), HasUserData: reader.SkipUserData() > 0);
        return reader.HasFailed || version < 0 ? null : assignment;
    }

    /// <summary>A subscription without user data.</summary>
    public static byte[] WriteSubscription(ClassicSubscription subscription)
    {
        var writer = new Writer();
        writer.Int16(subscription.Version);
        writer.List(subscription.Topics, writer.Text);
        writer.Int32(Null);
        if (subscription.Version >= 1)
        {
            writer.Partitions(subscription.Owned);
        }

        if (subscription.Version >= 2)
        {
            writer.Int32(subscription.Generation);
        }

        if (subscription.Version >= 3)
        {
            writer.Text(subscription.RackId);
        }

        return writer.ToArray();
    }

    /// <summary>An assignment without user data.</summary>
    public static byte[] WriteAssignment(int version, IReadOnlyList<NamedPartitions> partitions)
    {
        var writer = new Writer();
        writer.Int16(version);
        writer.Partitions(partitions);
        writer.Int32(Null);
        return writer.ToArray();
    }

    /// <summary>After its first failure it returns zeros and empty values.</summary>
    private sealed class Reader(ReadOnlyMemory<byte> bytes)
    {
        private ReadOnlyMemory<byte> _left = bytes;

        public bool HasFailed { get; private set; }

        public short Int16() => BinaryPrimitives.TryReadInt16BigEndian(Take(sizeof(short)), out var value) ? value : default;

        public int Int32() => BinaryPrimitives.TryReadInt32BigEndian(Take(sizeof(int)), out var value) ? value : default;

        public string? Text() => Int16() is not Null and var length ? Encoding.UTF8.GetString(Take(length)) : null;

        public string Name() => Encoding.UTF8.GetString(Take(Int16()));

        public int SkipUserData() => Int32() is not Null and var length ? Take(length).Length : 0;

        public List<NamedPartitions> Partitions() => List(() => new NamedPartitions(Name(), List(Int32)));

        public List<T> List<T>(Func<T> element)
        {
            var (count, list) = (Int32(), new List<T>());
            HasFailed |= count < 0;
            while (list.Count < count && !HasFailed)
            {
                list.Add(element());
            }

            return list;
        }

        private ReadOnlySpan<byte> Take(int length)
        {
            HasFailed |= length < 0 || length > _left.Length;
            if (HasFailed)
            {
                return [];
            }

            var taken = _left.Span[..length];
            _left = _left[length..];
            return taken;
        }
    }

    private sealed class Writer
    {
        private readonly ArrayBufferWriter<byte> _buffer = new();

        public void Int16(int value)
        {
            BinaryPrimitives.WriteInt16BigEndian(_buffer.GetSpan(sizeof(short)), (short)value);
            _buffer.Advance(sizeof(short));
        }

        public void Int32(int value)
        {
            BinaryPrimitives.WriteInt32BigEndian(_buffer.GetSpan(sizeof(int)), value);
            _buffer.Advance(sizeof(int));
        }

        public void Text(string? text)
        {
            Int16(text is null ? Null : Encoding.UTF8.GetByteCount(text));
            Encoding.UTF8.GetBytes(text.AsSpan(), _buffer);
        }

        public void Partitions(IReadOnlyList<NamedPartitions> topics) => List(topics, topic =>
        {
            Text(topic.Topic);
            List(topic.Partitions, Int32);
        });

        public void List<T>(IReadOnlyList<T> list, Action<T> element)
        {
            Int32(list.Count);
            foreach (var one in list)
            {
                element(one);
            }
        }

        public byte[] ToArray() => _buffer.WrittenSpan.ToArray();
    }
}
