using System.Security.Cryptography;
using System.Text;
using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Edge.Access;
using Baton.Node.Cluster;

namespace Baton.Node.Access;

/// <summary>One request and its caller. Handlers get it from <see cref="AccessCheck.UserOf"/>.</summary>
internal sealed class UserRequest(
    Identity user, MetadataCopy copy, MetadataCatchUp catchUp, ICluster cluster, CancellationToken aborted)
{
    /// <summary>Characters of a client's producer id that stay readable. With a dot and 32 hex digits they make a valid id.</summary>
    private const int ShownIdLength = 30;

    private readonly List<RequiredRight> _granted = [];

    public Identity Identity => user;

    /// <summary>The user's name.</summary>
    public string Name => user.Name;

    /// <summary>The user's rights in <paramref name="state"/>.</summary>
    /// <exception cref="ApiException">Unauthorized: the user was removed, or its password replaced.</exception>
    public Rights RightsIn(MetadataState state) => user.RightsIn(state.Users) ?? throw BasicAuthenticator.Rejected();

    /// <summary>
    /// Returns the metadata by which the user has all of the rights. A denial is first confirmed with the metadata leader, so that a new
    /// ACL works at once.
    /// </summary>
    /// <exception cref="ApiException">Forbidden; Unauthorized as above; Unavailable if a denial cannot be confirmed.</exception>
    public async Task<MetadataState> RequireAsync(Func<MetadataState, IEnumerable<RequiredRight>> required)
    {
        var state = copy.State;
        if (user.IsSuperuser)
        {
            return state;
        }

        List<RequiredRight> rights = [.. required(state)];
        if (Missing(rights, state) is not null)
        {
            await catchUp.WaitAsync(aborted);
            state = copy.State;
            rights = [.. required(state)];
            ThrowIfMissing(rights, state);
        }

        _granted.AddRange(rights);
        return state;
    }

    /// <summary>Requires a right on the topic of each channel, given as the client names it or as resolved from its path.</summary>
    /// <exception cref="ApiException">As <see cref="RequireAsync"/>; for Read also on a retired or unfinished topic.</exception>
    public async Task RequireOnChannelsAsync(AclOperation operation, IReadOnlyList<string> channels, string? inPath = null)
    {
        if (user.IsSuperuser)
        {
            return;
        }

        var standalone = await StandaloneAsync(channels.Select(PartitionChannels.Meant));
        var metadata = await RequireAsync(state =>
            channels.Select(c => RequiredRight.OnChannel(operation, c, standalone.Contains(PartitionChannels.Meant(c)), state, inPath)));

        // A retired partition keeps its leader for the salvage. The ACLs of its name are meant for the topic that has replaced it.
        if (operation == AclOperation.Read && channels.Select(PartitionChannels.Meant).FirstOrDefault(IsRetired) is { } retired)
        {
            throw PartitionRefusals.Retired(retired).ToException();
        }

        // By the metadata that gave the right: a long poll that a temporary name has admitted would go on under the final one.
        var read = operation == AclOperation.Read ? channels.Select(PartitionChannels.Meant).Where(c => !standalone.Contains(c)) : [];
        if (read.Select(c => RestoreRights.CheckRead(metadata, c)).FirstOrDefault(error => error is not null) is { } unfinished)
        {
            throw unfinished.ToExceptionWithRetryAfter();
        }

        bool IsRetired(string channel) =>
            metadata.FindRetired(channel) is not null && metadata.FindPartition(channel) is null && !standalone.Contains(channel);
    }

    /// <summary>Runs a read that may wait. It fails as soon as the user is removed or loses a right that the request needed.</summary>
    public async Task<IResult> WhileAllowedAsync(Func<CancellationToken, Task<IResult>> readAsync, CancellationToken ct)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var reading = readAsync(stop.Token);
        try
        {
            while (true)
            {
                // Taken before the check: what was read after a revocation is never returned.
                var (isDone, changed) = (reading.IsCompleted, copy.UsersChanged);
                ThrowIfMissing(_granted, copy.State);
                if (isDone)
                {
                    return await reading;
                }

                await Task.WhenAny(reading, changed);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// The producer id under which the log records this user's write. Each user has ids of its own: otherwise one user could use up
    /// another's sequences, whose writes would then be acknowledged as duplicates. An invalid id stays, to be rejected.
    /// </summary>
    public ProducerStamp? Own(ProducerStamp? producer)
    {
        if (producer is null || user.Principal.Kind == PrincipalKind.Superuser || !Names.IsValidId(producer.Id))
        {
            return producer;
        }

        // No user's name has a control character, so no user shares a token's ids.
        var owner = user.Principal.Kind == PrincipalKind.User ? user.Name : $"\n{user.Name}";
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes($"{producer.Id};{owner}"));
        var shown = producer.Id[..Math.Min(producer.Id.Length, ShownIdLength)];
        return producer with { Id = $"{shown}.{Convert.ToHexStringLower(digest, 0, 16)}" };
    }

    private RequiredRight? Missing(List<RequiredRight> required, MetadataState state)
    {
        var rights = RightsIn(state);
        return required.Find(r => !r.IsIn(rights));
    }

    private void ThrowIfMissing(List<RequiredRight> required, MetadataState state)
    {
        if (Missing(required, state) is not null)
        {
            var rights = RightsIn(state);
            throw Denial.Of(user.Name, required.FindAll(r => !r.IsIn(rights)), rights).ToException();
        }
    }

    // Only the cluster state says whether "orders-1" is a channel without a topic. Storage is read for a name that neither this node's
    // view of that state nor its metadata has.
    private async ValueTask<HashSet<string>> StandaloneAsync(IEnumerable<string> channels)
    {
        var (known, state) = (cluster.Known?.Channels, copy.State);
        HashSet<string> standalone = new(StringComparer.Ordinal);
        foreach (var name in channels.Where(PartitionChannels.MayBePartition))
        {
            var channel = known?.GetValueOrDefault(name);
            if (channel is null && state.FindPartition(name) is null)
            {
                return await StoredStandaloneAsync();
            }

            if (channel is { TopicId: null })
            {
                standalone.Add(name);
            }
        }

        return standalone;
    }

    private async Task<HashSet<string>> StoredStandaloneAsync()
    {
        try
        {
            var topology = await cluster.TopologyAsync(aborted);
            return topology.Channels.Where(c => c.TopicId is null).Select(c => c.Name).ToHashSet(StringComparer.Ordinal);
        }
        catch (ControlPlaneException)
        {
            throw new ApiException(ApiErrorCode.Unavailable, "cannot check the user's rights on the channel: the route is unavailable")
            {
                RetryAfterSeconds = 1,
            };
        }
    }
}
