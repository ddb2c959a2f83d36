using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Bodies;
using Baton.Node.Runtime;
using Baton.Node.Tests.Harness;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Http;

/// <summary>What a node takes at once is bounded, and beyond it, it says so; nobody keeps others from their place.</summary>
public sealed class RequestBoundsTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly (string, string) Smallest = ("Node:MaxRequestBytesInFlight", "8388608");

    [Fact]
    public async Task Slow_uploads_keep_nobody_from_appending()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel, settings: Smallest);
        var budget = node.Services.GetRequiredService<BodyBudget>();
        using var gone = new CancellationTokenSource();
        var bodies = Enumerable.Range(0, 30)
            .Select(_ => new SlowBody(new byte[BodyLimits.SmallBytes + 1], AppendFrames.MediaType, announced: BodyLimits.BodyBytes))
            .ToArray();
        var uploads = bodies.Select(body => PostAsync(node.Client, channel, body, gone.Token)).ToArray();
        await Eventually.HoldsAsync(
            () => budget.TakenBytes == 30 * 2 * BodyLimits.SmallBytes, "all have sent a part and have room for it");

        await node.AppendAsync(channel, "small");
        var large = new AppendRequest([new MessageBody(new byte[1024 * 1024])]);
        await TestNode.OkAsync<AppendResponse>(node.PostAsync($"channels/{channel}/messages", large));

        await gone.CancelAsync();
        foreach (var upload in uploads)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => upload);
        }

        Array.ForEach(bodies, body => body.Dispose());
        await Eventually.HoldsAsync(() => budget.TakenBytes == 0, "all is given back");
    }

    [Fact]
    public async Task A_large_request_without_room_is_refused_and_small_ones_are_not()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel, settings: Smallest);
        var budget = node.Services.GetRequiredService<BodyBudget>();
        await TakeAllAsync(budget);
        var large = new AppendRequest([new MessageBody(new byte[100_000])]);
        using var refused = await node.PostAsync($"channels/{channel}/messages", large);
        Assert.Equal(HttpStatusCode.TooManyRequests, refused.StatusCode);
        Assert.Equal(TimeSpan.FromSeconds(1), refused.Headers.RetryAfter?.Delta);
        Assert.Contains("Node:MaxRequestBytesInFlight", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        await node.AppendAsync(channel, "small");
        Assert.Equal(1, (await node.StatusAsync(channel)).LastLsn);
        await Eventually.HoldsAsync(() => budget.TakenBytes == BodyLimits.BodyBytes, "both have given back");
    }

    [Fact]
    public async Task An_order_of_the_control_plane_finds_room_where_no_client_does()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel, settings: Smallest);
        var budget = node.Services.GetRequiredService<BodyBudget>();
        for (var taken = 0; taken < BodyLimits.BodyBytes; taken += BodyLimits.SmallBytes)
        {
            budget.TakeSmall(BodyLimits.SmallBytes);
        }

        var other = NodeFixture.NewChannel();
        await TestNode.OkAsync<ChannelStatus>(node.PostAsync($"channels/{other}/open", new OpenChannelRequest(1), node.Control));
        var small = new AppendRequest([new MessageBody([1])]);
        await TestNode.ProblemAsync(node.PostAsync($"channels/{other}/messages", small), ApiErrorCode.Overloaded);
        await Eventually.HoldsAsync(() => budget.TakenBytes == BodyLimits.BodyBytes, "the order has given back");
    }

    [Fact]
    public async Task Whatever_becomes_of_a_request_its_room_is_given_back()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel, settings: Smallest);
        var budget = node.Services.GetRequiredService<BodyBudget>();
        await TestNode.ProblemAsync(node.PostRawAsync($"channels/{channel}/messages", "{"), ApiErrorCode.InvalidArgument);
        var small = new AppendRequest([new MessageBody([1])]);
        await TestNode.ProblemAsync(node.PostAsync("channels/elsewhere/messages", small), ApiErrorCode.NotLeader);
        using (var large = new SlowBody(new byte[BodyLimits.BodyBytes + 1], AppendFrames.MediaType))
        {
            large.Finish();
            await TestNode.ProblemAsync(PostAsync(node.Client, channel, large), ApiErrorCode.PayloadTooLarge);
        }

        using (var left = new SlowBody([1, 2, 3], AppendFrames.MediaType))
        using (var gone = new CancellationTokenSource())
        {
            var call = PostAsync(node.Client, channel, left, gone.Token);
            await Eventually.HoldsAsync(() => budget.TakenBytes == BodyLimits.SmallBytes, "it has its room");
            await gone.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        }

        await Eventually.HoldsAsync(() => budget.TakenBytes == 0, "all is given back");
    }

    [Fact]
    public async Task A_body_that_announces_too_much_is_refused_before_anything_of_it_is_sent()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane);
        using var handler = TestMachine.NewHandler();
        handler.Expect100ContinueTimeout = Timeout.InfiniteTimeSpan;
        using var patient = new HttpClient(handler) { BaseAddress = node.Client.BaseAddress };
        patient.DefaultRequestHeaders.Authorization = node.Client.DefaultRequestHeaders.Authorization;
        patient.DefaultRequestHeaders.ExpectContinue = true;
        using var body = new SlowBody([], "application/json", announced: BodyLimits.BodyBytes + 1);
        await TestNode.ProblemAsync(PostAsync(patient, "ch", body), ApiErrorCode.PayloadTooLarge);
        Assert.False(body.Asked);
    }

    [Fact, Tier(Tier.Gate)]
    [RealTime("Kestrel measures a body's rate on its own thread and clock")]
    public async Task A_body_that_stops_coming_loses_its_place_and_its_sender_is_told()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(
            fixture,
            plane,
            "node-1",
            builder => builder.WebHost.ConfigureKestrel(
                kestrel => kestrel.Limits.MinRequestBodyDataRate = new MinDataRate(240, TimeSpan.FromSeconds(1.5))));
        using var client = new TcpClient();
        await client.ConnectAsync(node.Client.BaseAddress!.Host, node.Client.BaseAddress.Port);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
            $"POST /channels/ch/messages HTTP/1.1\r\nHost: node\r\nAuthorization: Bearer {TestNode.ClientSecret}\r\n"
            + "Content-Type: application/json\r\nContent-Length: 1000\r\n\r\n{"));
        using var answer = new StreamReader(client.GetStream());
        var text = await answer.ReadToEndAsync();
        Assert.StartsWith("HTTP/1.1 408 ", text, StringComparison.Ordinal);
        Assert.Contains(Problem.MediaType, text, StringComparison.Ordinal);
        Assert.Contains("arrived too slowly", text, StringComparison.Ordinal);
        await Eventually.HoldsAsync(() => node.Services.GetRequiredService<BodyBudget>().TakenBytes == 0, "its room is given back");
    }

    [Fact]
    public async Task Long_names_and_headers_are_answered_in_words_and_health_by_HEAD_too()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane);
        var name = new string('c', 50_000);
        var problem = await TestNode.ProblemAsync(node.Client.GetAsync($"channels/{name}/messages"), ApiErrorCode.InvalidArgument);
        Assert.InRange(problem.Detail.Length, 1, ApiError.MaxDetailLength);
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri("nowhere", UriKind.Relative));
        request.Headers.Add("X-Long", new string('h', 50_000));
        await TestNode.ProblemAsync(node.Client.SendAsync(request), ApiErrorCode.NotFound);

        using var head = new HttpRequestMessage(HttpMethod.Head, new Uri("health", UriKind.Relative));
        using var answer = await node.Anonymous.SendAsync(head);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Empty(await answer.Content.ReadAsByteArrayAsync());
    }

    [Fact]
    public async Task Reads_that_may_wait_are_bounded_and_others_are_not()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel, settings: ("Node:MaxWaitingReaders", "2"));
        var readers = node.Services.GetRequiredService<WaitingReaders>();
        Task<ReadResponse>[] waiting = [node.ReadAsync(channel, waitMs: 60_000), node.ReadAsync(channel, waitMs: 60_000)];
        await Eventually.HoldsAsync(() => readers.Count == 2, "two reads wait");

        using var refused = await node.Client.GetAsync($"channels/{channel}/messages?waitMs=1");
        Assert.Equal(HttpStatusCode.TooManyRequests, refused.StatusCode);
        Assert.Equal(TimeSpan.FromSeconds(1), refused.Headers.RetryAfter?.Delta);
        Assert.Empty((await node.ReadAsync(channel)).Messages);

        await node.AppendAsync(channel, "for both");
        Every.Item(await Task.WhenAll(waiting), read => Assert.Single(read.Messages));
        await Eventually.HoldsAsync(() => readers.Count == 0, "their places are free");
        Assert.Single((await node.ReadAsync(channel, waitMs: 1)).Messages);
    }

    private static async Task<HttpResponseMessage> PostAsync(HttpClient client, string channel, SlowBody body, CancellationToken ct = default) =>
        await client.PostAsync(new Uri($"channels/{channel}/messages", UriKind.Relative), body, ct);

    private static async Task TakeAllAsync(BodyBudget budget)
    {
        budget.TakeSmall(BodyLimits.SmallBytes);
        await budget.GrowAsync(BodyLimits.SmallBytes, BodyLimits.BodyBytes, CancellationToken.None);
    }

    /// <summary>A body that ends when it is told to, of unknown length or of one that it announces.</summary>
    private sealed class SlowBody : HttpContent
    {
        private readonly byte[] _bytes;
        private readonly int? _announced;
        private readonly TaskCompletionSource _finish = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public SlowBody(byte[] bytes, string type, int? announced = null)
        {
            (_bytes, _announced) = (bytes, announced);
            Headers.ContentType = new MediaTypeHeaderValue(type);
        }

        /// <summary>Somebody wanted its bytes.</summary>
        public bool Asked { get; private set; }

        public void Finish() => _finish.TrySetResult();

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            Asked = true;
            await stream.WriteAsync(_bytes, cancellationToken);
            await stream.FlushAsync(cancellationToken);
            await _finish.Task.WaitAsync(cancellationToken);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = _announced ?? 0;
            return _announced is not null;
        }
    }
}
