using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Gateway.Access;
using Baton.Gateway.Kafka;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>A gateway that Kafka's clients connect to, before a node that keeps the catalogue and the logs in memory.</summary>
internal sealed class KafkaScene : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly ScriptedControlPlane _plane;
    private MetadataState _catalogue = MetadataState.Empty;
    private volatile bool _stallsUserPolls;
    private volatile TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private KafkaScene(ScriptedControlPlane plane, FakeNode node, TestGateway gateway) => (_plane, Node, Gateway) = (plane, node, gateway);

    public FakeNode Node { get; }

    public ScriptedControlPlane Plane => _plane;

    public TestGateway Gateway { get; private set; }

    /// <summary>For <c>bootstrap.servers</c>.</summary>
    public string Servers => $"{Broker.Host}:{Port}";

    public int Port => Broker.Port;

    /// <summary>The logs, by channel.</summary>
    public ConcurrentDictionary<string, MemoryLog> Logs { get; } = new(StringComparer.Ordinal);

    /// <summary>Answers in the node's stead where it returns true.</summary>
    public Func<HttpContext, ReceivedRequest, Task<bool>> Fault { get; set; } = (_, _) => Task.FromResult(false);

    public static Task<KafkaScene> StartAsync(params (string Key, string Value)[] settings) => StartAsync(TimeProvider.System, settings);

    public static async Task<KafkaScene> StartAsync(TimeProvider time, (string Key, string Value)[] settings)
    {
        var plane = await ScriptedControlPlane.StartAsync();
        var node = await FakeNode.StartAsync("node-1");
        node.Route = plane.AnswerAsNodeAsync;
        plane.Lead("__metadata", node, term: 1);
        var scene = new KafkaScene(plane, node, await TestGateway.StartAsync(plane, time, [("Kafka:Port", "0"), .. settings]));
        node.Users = scene.ServeUsersAsync;
        node.Watch = (channel, session) => scene.Logs[channel].Watch(channel, session);
        node.Answer = async (context, request, _) =>
        {
            if (!await scene.Fault(context, request))
            {
                await scene.AnswerAsync(context, request);
            }
        };
        return scene;
    }

    private AdvertisedBroker Broker => Gateway.Services.GetRequiredService<AdvertisedBroker>();

    /// <summary>Another node with the same logs. The caller disposes of it.</summary>
    public async Task<FakeNode> AddNodeAsync(string id)
    {
        var node = await FakeNode.StartAsync(id);
        (node.Route, node.Users, node.Answer, node.Watch) = (Node.Route, Node.Users, Node.Answer, Node.Watch);
        return node;
    }

    /// <summary>Stops the gateway as SIGTERM does, and starts another at its port.</summary>
    public async Task ReplaceGatewayAsync()
    {
        var port = Port;
        await Gateway.DisposeAsync();
        Gateway = await TestGateway.StartAsync(_plane, ("Kafka:Port", $"{port}"));
    }

    /// <summary>Changes users or ACLs at the node, and waits until the gateway's long poll has brought the change.</summary>
    public async Task ChangeUsersAsync(params MetadataCommand[] commands)
    {
        var changed = Gateway.Services.GetRequiredService<UserCache>().Changed;
        Change(commands);
        await Eventually.HoldsAsync(() => changed.IsCompleted, "the gateway has the change");
    }

    /// <summary>From now on the gateway learns of users only by a current read.</summary>
    public void StallUserPolls() => _stallsUserPolls = true;

    /// <summary>Serves <c>GET /metadata/users</c> as a node does.</summary>
    public async Task ServeUsersAsync(HttpContext context)
    {
        long Number(string name) => long.Parse(context.Request.Query[name].FirstOrDefault() ?? "-1", CultureInfo.InvariantCulture);
        var since = Number("since");
        var wait = Task.Delay((int)Math.Max(0, Number("waitMs")), context.RequestAborted);
        for (var changed = _changed.Task; since >= 0 && (_stallsUserPolls || _catalogue.UsersLsn <= since); changed = _changed.Task)
        {
            if (await Task.WhenAny(wait, changed) == wait)
            {
                context.Response.StatusCode = StatusCodes.Status304NotModified;
                return;
            }
        }

        await context.Response.WriteAsJsonAsync(MetadataViews.Users(_catalogue), BatonJson.Options);
    }

    public async ValueTask DisposeAsync()
    {
        await Gateway.DisposeAsync();
        await Node.DisposeAsync();
        await _plane.DisposeAsync();
    }

    private static T Parse<T>(ReceivedRequest request) => JsonSerializer.Deserialize<T>(request.Body, BatonJson.Options)!;

    private async Task AnswerAsync(HttpContext context, ReceivedRequest request)
    {
        try
        {
            var path = request.Path.Split('/', StringSplitOptions.RemoveEmptyEntries);
            await (path switch
            {
                ["metadata", "commands"] =>
                    context.Response.WriteAsJsonAsync(Change(Parse<MetadataCommandsRequest>(request).Commands!), BatonJson.Options),
                ["metadata", "topics"] =>
                    context.Response.WriteAsJsonAsync(Answer() with { Topics = MetadataViews.Topics(_catalogue).Rows }, BatonJson.Options),
                ["metadata", "topics", var name] =>
                    context.Response.WriteAsJsonAsync(Answer() with { Topic = Find(name) }, BatonJson.Options),
                ["channels", "fetch"] => FetchAsync(context, request),
                ["channels", "offsets"] => context.Response.WriteAsJsonAsync(
                    new OffsetsAnswer([.. Parse<OffsetsRequest>(request).Channels!.Select(c => Logs[c.Channel].Find(c))]),
                    BatonJson.Options),
                ["channels", var channel, "messages"] =>
                    context.Response.WriteAsJsonAsync(Logs[channel].Append(request), BatonJson.Options),
                _ => throw new ApiException(ApiErrorCode.NotFound, request.Path),
            });
        }
        catch (ApiException e)
        {
            await FakeNode.Refused(context, e.Error.Code, e.Error.Detail);
        }
        catch (KafkaFormatException e)
        {
            await FakeNode.Refused(
                context, e.Error == KafkaError.CorruptMessage ? ApiErrorCode.CorruptMessage : ApiErrorCode.InvalidArgument, e.Message);
        }
    }

    private TopicView Find(string name) =>
        MetadataViews.Topic(_catalogue, name) ?? throw new ApiException(ApiErrorCode.NotFound, "no topic");

    private MetadataAnswer Answer() => new(_catalogue.LastLsn, 1, Node.Id, true, 0);

    public MetadataCommandsResponse Change(IReadOnlyList<MetadataCommand> commands)
    {
        lock (_lock)
        {
            var first = _catalogue.LastLsn + 1;
            if (MetadataRules.CheckAll(_catalogue, DateTimeOffset.UnixEpoch, commands, out var after) is { } error)
            {
                throw new ApiException(error);
            }

            foreach (var gone in commands.OfType<DeleteTopic>().SelectMany(d => MetadataViews.Topic(_catalogue, d.Name)!.Partitions))
            {
                _plane.Delete(gone.Channel);
            }

            var changed = _changed;
            (_catalogue, _changed) = (after, new(TaskCreationOptions.RunContinuationsAsynchronously));
            changed.SetResult();
            var created = MetadataViews.Created(after, commands, first, after.LastLsn);
            foreach (var channel in (created ?? []).SelectMany(t => t.Partitions).Select(p => p.Channel))
            {
                Logs[channel] = new MemoryLog();
                _plane.Lead(channel, Node, term: 1);
            }

            return new MetadataCommandsResponse(first, after.LastLsn, 1, Node.Id, created);
        }
    }

    private MemoryLog LogOf(ChannelToFetch wanted) => Logs.GetValueOrDefault(wanted.Channel) ?? new MemoryLog();

    private async Task FetchAsync(HttpContext context, ReceivedRequest received)
    {
        var request = Parse<FetchRequest>(received);
        var wait = Task.Delay(request.WaitMs, context.RequestAborted);
        while (true)
        {
            var moved = request.Channels!.Select(c => LogOf(c).Moved).ToArray();
            var found = request.Channels!.Select(c => LogOf(c).Read(c)).ToArray();
            if (found.Sum(f => f.Batches.Length) < Math.Max(1, request.MinBytes) && found.All(
                f => f.Channel.Error is null) && !wait.IsCompleted)
            {
                await Task.WhenAny([wait, .. moved]);
                continue;
            }

            var head = JsonSerializer.SerializeToUtf8Bytes(new FetchHead([.. found.Select(f => f.Channel)]), BatonJson.Options);
            var length = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32LittleEndian(length, head.Length);
            context.Response.ContentLength = length.Length + head.Length + found.Sum(f => f.Batches.Length);
            foreach (var part in found.Select(f => f.Batches).Prepend(head).Prepend(length))
            {
                context.Response.BodyWriter.Write(part);
            }

            await context.Response.BodyWriter.FlushAsync();
            return;
        }
    }
}
