using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Edge.Jobs;
using Baton.Edge.Links;
using Baton.Edge.Produce;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Metadata;

/// <summary>Topic <c>t</c> with the message "old". Node n2 leads its partition, and n1 the metadata.</summary>
internal sealed class TwoNodeTopic(CatalogueScene scene, TwoNodeTopic.Silence silence) : IAsyncDisposable
{
    public const string Channel = "t-0";

    public CatalogueScene Scene => scene;

    public TestNode Coordinator => scene.Node("n1");

    public TestNode Other => scene.Node("n2");

    /// <summary>The id that <c>t</c> had at first.</summary>
    public long FirstId { get; private set; }

    public MetadataState Metadata => Coordinator.Services.GetRequiredService<MetadataCopy>().State;

    public static async Task<TwoNodeTopic> StartAsync(NodeFixture fixture, params (string Key, string Value)[] settings)
    {
        var (scene, silence) = (await CatalogueScene.StartAsync(fixture, nodes: 0), new Silence());
        await scene.AddAsync("n1", settings);
        await scene.AddConfiguredAsync("n2", builder => builder.Services.AddSingleton<IStartupFilter>(silence));
        await scene.KnownByAllAsync();
        var topic = new TwoNodeTopic(scene, silence);

        // With a short Metadata:ForwardTimeoutMs the response may come before the placement.
        using var created = await CatalogueScene.SendAsync(topic.Coordinator, new CreateTopic("t", 1, 1));
        await Eventually.HoldsAsync(() => topic.Metadata.UnassignedTopics.IsEmpty, "it has a leader");
        topic.FirstId = topic.Metadata.Topics["t"].TopicId;
        await topic.MoveAsync(Channel, topic.Other);
        await scene.EqualAsync();
        await topic.Other.AppendAsync(Channel, "old");
        return topic;
    }

    public static async Task<BatchResponse> ProduceAsync(TestNode node, BatchHeader header, string value = "new")
    {
        var request = ProduceMessages.Write(header, TestBatches.Of([new Message(null, value)]));
        return ProduceMessages.ReadResponse((await node.Link.CallAsync(LinkApi.Produce, request, default)).Span);
    }

    public Task<MetadataCommandsResponse> WriteAsync(params MetadataCommand[] commands) => CatalogueScene.WriteAsync(Coordinator, commands);

    /// <summary>From now on n2 gets no change of the metadata.</summary>
    public Task StallMetadataAsync() =>
        Other.Services.GetRequiredService<RunningJobs>()["metadata-follower"].StopAsync(CancellationToken.None);

    /// <summary>While true, n2 fails every command to open or close a channel.</summary>
    public void IgnoreCommands(bool ignores) => silence.IsOn = ignores;

    public async Task MoveAsync(string channel, TestNode to)
    {
        var term = scene.Plane.State.Channels[channel].Term + 1;
        scene.Plane.Assign(to.Id, term, channel);
        if (to.Tables.IsDown)
        {
            await TestNode.OkAsync<ChannelStatus>(to.PostAsync($"channels/{channel}/open", new OpenChannelRequest(term), to.Control));
        }

        await Eventually.HoldsAsync(() => to.Services.GetRequiredService<ChannelTable>().TermSeen(channel) >= term, "it has opened");
    }

    public ValueTask DisposeAsync() => scene.DisposeAsync();

    internal sealed class Silence : IStartupFilter
    {
        private volatile bool _isOn;

        public bool IsOn
        {
            get => _isOn;
            set => _isOn = value;
        }

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.MapWhen(
            context => IsOn && context.Request.Path.Value!.Split('/') is [.., "open" or "close"],
            branch => branch.Run(context =>
            {
                context.Abort();
                return Task.CompletedTask;
            })));
    }
}
