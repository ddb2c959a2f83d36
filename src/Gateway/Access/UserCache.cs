using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Jobs;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Access;

/// <summary>
/// The cluster's users and ACLs, followed by a long poll at the metadata leader. It never goes back in LSN, and keeps the last view while
/// no node responds.
/// </summary>
internal sealed partial class UserCache(
    RouteClient nodes,
    MetadataPoll poll,
    Forwarder forwarder,
    IOptions<GatewaySettings> settings,
    TimeProvider time,
    ILogger<UserCache> log) : IJobSource
{
    /// <summary>Between the starts of two current reads. Anyone who reaches the gateway can ask for one, with a wrong password.</summary>
    private static readonly TimeSpan ReadInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private volatile View _view = new(0, UserDirectory.Empty);
    private Task _reading = Task.CompletedTask;
    private Task? _nextRead;
    private long? _readAt;
    private long _coveredTopicId;

    /// <summary>The last view; empty before the first.</summary>
    public UserDirectory Current => _view.Directory;

    /// <summary>Completes at the next change. Take it before <see cref="Current"/>, so as not to miss one.</summary>
    public Task Changed => _view.Replaced.Task;

    /// <summary>As <see cref="ReadAsync"/>, but the last view if the metadata leader does not respond.</summary>
    public async Task<UserDirectory> RefreshAsync(CancellationToken ct)
    {
        try
        {
            return await ReadAsync(ct);
        }
        catch (ApiException e)
        {
            LogFailed(log, e.Message);
            return Current;
        }
    }

    /// <summary>A view with every change that was acknowledged before this call. Concurrent callers share one read.</summary>
    /// <exception cref="ApiException">The metadata leader did not respond within <c>Gateway:HoldMs</c>.</exception>
    public async Task<UserDirectory> ReadAsync(CancellationToken ct)
    {
        Task read;
        lock (_lock)
        {
            read = _nextRead ??= ReadAfterAsync(_reading);
        }

        await read.WaitAsync(ct);
        return Current;
    }

    /// <summary>Returns when <see cref="Current"/> has the ACLs that were written together with a topic that the caller has seen.</summary>
    /// <exception cref="ApiException">As <see cref="ReadAsync"/>.</exception>
    public async ValueTask CoverAsync(long topicId, CancellationToken ct)
    {
        // A topic's id is the LSN of its creation.
        if (topicId > Math.Max(_view.Lsn, Volatile.Read(ref _coveredTopicId)))
        {
            await ReadAsync(ct);
            lock (_lock)
            {
                _coveredTopicId = Math.Max(_coveredTopicId, topicId);
            }
        }
    }

    public IEnumerable<Job> Jobs() =>
        [poll.JobFor("user-cache", "users and ACLs", async (node, wait, ct) => Take(await nodes.UsersAsync(node, _view.Lsn, wait, ct)))];

    // A read that is in flight may have missed the caller's change, so callers share the one after it.
    private async Task ReadAfterAsync(Task running)
    {
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        if (_readAt is { } at && ReadInterval - time.GetElapsedTime(at) is { Ticks: > 0 } early)
        {
            await Task.Delay(early, time);
        }

        lock (_lock)
        {
            (_reading, _nextRead, _readAt) = (_nextRead!, null, time.GetTimestamp());
        }

        var noBody = new RepeatableBody(ReadOnlyMemory<byte>.Empty, null);
        var request = new ForwardedRequest(HttpMethod.Get, null, MetadataRoutes.ReadUsers.Target, QueryString.Empty, noBody);
        using var response = await forwarder.AnswerAsync(request, TimeSpan.FromMilliseconds(settings.Value.HoldMs), CancellationToken.None);
        response.ThrowIfRefused();
        Take(JsonSerializer.Deserialize<UsersView>((await response.BodyAsync(CancellationToken.None)).Span, BatonJson.Options));
    }

    private bool Take(UsersView? view)
    {
        lock (_lock)
        {
            var old = _view;
            if (view is null || view.Lsn <= old.Lsn)
            {
                return false;
            }

            _view = new View(view.Lsn, new UserDirectory(view.Users, view.Acls));
            old.Replaced.SetResult();
            return true;
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "Failed to read users and ACLs; the last known ones stay in force: {Reason}")]
    private static partial void LogFailed(ILogger log, string reason);

    private sealed record View(long Lsn, UserDirectory Directory)
    {
        public TaskCompletionSource Replaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
