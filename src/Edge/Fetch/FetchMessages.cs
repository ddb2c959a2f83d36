using System.Runtime.InteropServices;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Links;

namespace Baton.Edge.Fetch;

/// <summary>How many changes a session between a gateway and a node has had.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct SessionPosition(Guid Session, long Changes);

/// <summary>A read of channels, each of which is then watched until its next change. Without channels, it polls for changes.</summary>
/// <param name="Since">The changes that the caller knows.</param>
/// <param name="Fetch">What to read. Its wait ends with any change after <paramref name="Since"/>.</param>
/// <param name="RoomBytes">The caller's memory for batches. Not even the first batch exceeds it.</param>
public sealed record SessionRequest(SessionPosition Since, FetchRequest Fetch, int RoomBytes);

/// <summary>What was read of a channel.</summary>
/// <param name="Found">Its ends or its error. The name is not sent.</param>
/// <param name="Batches">In pieces; one piece once they are received.</param>
/// <param name="IsWatched">The session has the channel's next change before any producer hears of it.</param>
public sealed record ChannelRead(FetchedChannel Found, IReadOnlyList<ReadOnlyMemory<byte>> Batches, bool IsWatched);

/// <summary>The response to a <see cref="SessionRequest"/>.</summary>
/// <param name="Position">The session before the reads.</param>
/// <param name="Changed">The channels of its last changes. A caller that finds some missing reads all channels again.</param>
/// <param name="Reads">In the request's order.</param>
/// <param name="NeededBytes">If not 0, the room that the request must be repeated with. There are no reads then.</param>
public sealed record SessionResponse(
    SessionPosition Position, IReadOnlyList<string> Changed, IReadOnlyList<ChannelRead> Reads, int NeededBytes = 0);

/// <summary>The request and the response of <see cref="LinkApi.Fetch"/>. Numbers and lengths are varints.</summary>
/// <remarks>
/// <code>
/// request    session:16 changes [channel fromLsn term maxBytes] waitMs maxBytes isCommitted roomBytes, each channel's topicId or none
/// response   session:16 changes [channel] neededBytes [error firstLsn endLsn stableLsn bytes hasMore isWatched], the batches
/// </code>
/// </remarks>
public static class FetchMessages
{
    /// <summary>By their numbers on the link. Any other error is sent as the first.</summary>
    private static readonly ApiErrorCode?[] Errors =
    [
        ApiErrorCode.Unavailable, null, ApiErrorCode.NotLeader, ApiErrorCode.CorruptMessage, ApiErrorCode.RangeNotSatisfiable,
        ApiErrorCode.NotFound,
    ];

    /// <summary>A request.</summary>
    public static ReadOnlyMemory<byte>[] Write(SessionRequest request)
    {
        var fetch = request.Fetch;
        using var to = Begin(request.Since, fetch.Channels!.Count);
        foreach (var channel in fetch.Channels)
        {
            to.Write(channel.Channel);
            to.Numbers(channel.FromLsn, channel.Term, channel.MaxBytes);
        }

        to.Numbers(fetch.WaitMs, fetch.MaxBytes, fetch.Isolation == Isolation.Committed ? 1 : 0, request.RoomBytes);
        if (fetch.Channels.Any(channel => channel.TopicId != 0))
        {
            to.Numbers([.. fetch.Channels.Select(channel => channel.TopicId)]);
        }

        return [((MemoryStream)to.BaseStream).ToArray()];
    }

    /// <summary>A response. The batches are not copied.</summary>
    public static ReadOnlyMemory<byte>[] Write(SessionResponse response)
    {
        using var to = Begin(response.Position, response.Changed.Count);
        foreach (var channel in response.Changed)
        {
            to.Write(channel);
        }

        to.Numbers(response.NeededBytes, response.Reads.Count);
        foreach (var (found, _, isWatched) in response.Reads)
        {
            var error = Math.Max(0, Array.IndexOf(Errors, found.Error));
            to.Numbers(error, found.FirstLsn, found.EndLsn, found.StableLsn, found.Bytes, found.HasMore ? 1 : 0, isWatched ? 1 : 0);
        }

        return [((MemoryStream)to.BaseStream).ToArray(), .. response.Reads.SelectMany(read => read.Batches)];
    }

    /// <summary>Reads a request.</summary>
    /// <exception cref="InvalidDataException">It is none.</exception>
    public static SessionRequest ReadRequest(ReadOnlyMemory<byte> message) => Parse(message, static (from, since) =>
    {
        var channels = from.Items(FetchRequest.MaxChannels, r => new ChannelToFetch(r.ReadString(), r.Number(), r.Number(), r.Size()));
        var fetch = new FetchRequest(channels, from.Size(), from.Size(), from.ReadBoolean() ? Isolation.Committed : Isolation.All);
        var roomBytes = from.Size();
        if (from.BaseStream.Position < from.BaseStream.Length)
        {
            fetch = fetch with { Channels = Array.ConvertAll(channels, channel => channel with { TopicId = from.Number() }) };
        }

        return new SessionRequest(since, fetch, roomBytes);
    });

    /// <summary>Reads a response. Its batches stay parts of <paramref name="message"/>.</summary>
    /// <exception cref="InvalidDataException">It is none.</exception>
    public static SessionResponse ReadResponse(ReadOnlyMemory<byte> message) => Parse(message, (from, position) =>
    {
        var (changed, neededBytes) = (from.Items(ChangeLog.Capacity, r => r.ReadString()), from.Size());
        var heads = from.Items(FetchRequest.MaxChannels, r => (
            Found: new FetchedChannel("", Errors[r.Size(Errors.Length - 1)], r.Number(), r.Number(), r.Number(), r.Size(), r.ReadBoolean()),
            IsWatched: r.ReadBoolean()));
        var at = (int)from.BaseStream.Position;
        var reads = Array.ConvertAll(heads, head => new ChannelRead(head.Found, [message[at..(at += head.Found.Bytes)]], head.IsWatched));
        return new SessionResponse(position, changed, reads, neededBytes);
    });

    private static BinaryWriter Begin(SessionPosition position, int count)
    {
        var to = new BinaryWriter(new MemoryStream());
        to.Write(position.Session.ToByteArray());
        to.Numbers(position.Changes, count);
        return to;
    }

    private static T Parse<T>(ReadOnlyMemory<byte> message, Func<BinaryReader, SessionPosition, T> read)
    {
        try
        {
            using var from = new BinaryReader(new ReadOnlyMemoryStream(message));
            return read(from, new SessionPosition(new Guid(from.ReadBytes(16)), from.Number()));
        }
        catch (Exception e) when (e is IOException or FormatException or ArgumentException)
        {
            throw new InvalidDataException($"invalid fetch message: {e.Message}", e);
        }
    }

    private static long Number(this BinaryReader from) => from.Read7BitEncodedInt64();

    private static int Size(this BinaryReader from, int max = int.MaxValue) =>
        from.Number() is >= 0 and var size && size <= max ? (int)size : throw new FormatException($"a number is not within 0 to {max}");

    private static T[] Items<T>(this BinaryReader from, int max, Func<BinaryReader, T> read) =>
        [.. Enumerable.Repeat(from, from.Size(max)).Select(read)];
}
