using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Fetch;

/// <summary>
/// Kafka's fetch sessions (KIP-227). An incremental request is expanded to all partitions of its session, is authorized and served like
/// any other, and gets what has changed. A session belongs to one user at this gateway: for anyone else it does not exist.
/// </summary>
internal sealed class ClientSessions(TimeProvider time, IdSource ids)
{
    public const int MaxSessions = 10_000;
    public const int MaxPartitions = 250_000;

    private const short FirstVersion = 7;
    private const int OpeningEpoch = 0;
    private const int ClosingEpoch = -1;

    private static readonly TimeSpan EvictableAfter = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<int, ClientSession> _sessions = [];
    private int _partitions;

    public async Task<FetchResponse> HandleAsync(
        FetchRequest request, short version, Principal user, Func<FetchRequest, Task<FetchResponse>> fetchAsync)
    {
        var isById = version >= FetchTopic.FirstVersionById;
        var (epoch, isIncremental) = (request.SessionEpoch, request.SessionEpoch is not (OpeningEpoch or ClosingEpoch));
        ClientSession? session;
        lock (_gate)
        {
            session = _sessions.GetValueOrDefault(request.SessionId) is { } found && found.User == user ? found : null;
            if (isIncremental && (session is null || session.Epoch != epoch || session.IsById != isById))
            {
                return Rejected(session is null ? KafkaError.FetchSessionIdNotFound
                    : session.Epoch != epoch ? KafkaError.InvalidFetchSessionEpoch
                    : KafkaError.FetchSessionTopicIdError);
            }

            Remove(session);
            session = isIncremental ? session
                : epoch == OpeningEpoch && version >= FirstVersion ? new ClientSession(NewId(), user, isById, time.GetTimestamp())
                : null;
            session?.Update(request, isIncremental, time.GetTimestamp());
            if (session is { Count: > 0 } && request.Topics.All(t => t.Name.Length <= KafkaNames.MaxLength) && TryAdd(session))
            {
                (epoch, request) = (session.Epoch, isIncremental ? request with { Topics = session.Topics() } : request);
            }
            else if (isIncremental)
            {
                return Rejected(session!.Count == 0 ? KafkaError.None : KafkaError.FetchSessionIdNotFound);
            }
            else
            {
                session = null;
            }
        }

        var response = await fetchAsync(request);
        lock (_gate)
        {
            // Java's client takes a throttled full fetch without partitions to have opened no session.
            if (!isIncremental && response is { ThrottleMs: > 0, Topics.Count: 0 })
            {
                Remove(session);
                return response;
            }

            // Another connection may have used the session meanwhile.
            return session is null ? response
                : session.Epoch != epoch ? Rejected(KafkaError.InvalidFetchSessionEpoch) with { SessionId = session.Id }
                : response with { SessionId = session.Id, Topics = session.Respond(response.Topics, isIncremental) };
        }

        static FetchResponse Rejected(KafkaError error) => new(0, error, 0, []);
    }

    // Random, so that a client that comes from another gateway does not meet a session with its id and epoch.
    private int NewId() => (int)ids.NewNumber(bits: 31) is > 0 and var id && !_sessions.ContainsKey(id) ? id : NewId();

    // It evicts a session that is no longer used, or else an old one with fewer partitions.
    private bool TryAdd(ClientSession session)
    {
        var now = time.GetTimestamp();
        while (_sessions.Count == MaxSessions || _partitions + session.Count > MaxPartitions)
        {
            var evicted = _sessions.Values.FirstOrDefault(s => IsOld(s.UsedAt))
                ?? _sessions.Values.Where(s => s.Count < session.Count && IsOld(s.CreatedAt)).MinBy(s => s.Count);
            if (evicted is null)
            {
                return false;
            }

            Remove(evicted);
        }

        (_sessions[session.Id], _partitions) = (session, _partitions + session.Count);
        return true;

        bool IsOld(long timestamp) => time.GetElapsedTime(timestamp, now) > EvictableAfter;
    }

    private void Remove(ClientSession? session) => _partitions -= session is not null && _sessions.Remove(session.Id) ? session.Count : 0;
}
