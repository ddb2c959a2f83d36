using System.Collections.Concurrent;
using System.IO.Pipelines;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Bodies;
using Baton.Edge.Links;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Gateway.Tests.Runtime.Links;

/// <summary>Both ends of a link over pipes. The node echoes each request, but holds an empty one until it is cancelled.</summary>
public sealed class LinkTests
{
    private const int MiB = 1024 * 1024;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly BodyBudget _budget = new(64 * MiB, "Test:Bytes", TestMachine.Time);
    private readonly LinkClient _client = NewClient();
    private readonly Echo _echo = new();
    private readonly Pipe _up = new();
    private readonly Pipe _down = new();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Each_call_gets_its_own_response_and_requests_keep_their_order_while_others_are_cancelled(int seed)
    {
        var (random, running) = (new Random(Seeds.First + seed), RunAsync());
        var calls = new List<(byte[] Request, Task<ReadOnlyMemory<byte>> Response)>();
        for (var n = 0; n < 250; n++)
        {
            var request = new byte[random.Next(3) * ushort.MaxValue + random.Next(1, 4)];
            random.NextBytes(request);
            request[0] = (byte)n;
            using var cancel = new CancellationTokenSource();
            var cut = random.Next(request.Length);
            var call = _client.CallAsync(LinkApi.Produce, [request.AsMemory(..cut), default, request.AsMemory(cut..)], cancel.Token);
            if (random.Next(3) > 0)
            {
                calls.Add((request, call));
                continue;
            }

            await cancel.CancelAsync();
            Array.Clear(request);
        }

        foreach (var (request, response) in calls)
        {
            Assert.True((await response.AtOnceAsync()).Span.SequenceEqual(request));
        }

        await CloseAsync(running);
        Assert.Equal(_echo.FirstBytes.Order(), _echo.FirstBytes);
        Assert.Equal(0, _budget.TakenBytes);
    }

    [Fact]
    public async Task A_small_request_overtakes_the_queued_megabytes_of_another_api()
    {
        var large = _client.CallAsync(LinkApi.Produce, [new byte[MiB]], default);
        var small = _client.CallAsync(LinkApi.Http, [new byte[] { 1 }], default);

        var running = RunAsync();
        await Task.WhenAll(large, small).AtOnceAsync();

        Assert.Equal([1, 0], _echo.FirstBytes);
        await CloseAsync(running);
    }

    [Fact]
    public async Task A_request_overtakes_the_queued_megabytes_of_another_flow_and_never_those_of_its_own()
    {
        (int Flow, byte[] Bytes)[] requests = [(7, new byte[MiB]), (7, [1]), (8, [2])];
        var calls = Task.WhenAll(requests.Select(r => _client.CallAsync(LinkApi.Produce, new FlowRequest(r.Flow, [r.Bytes]), default)));
        var running = RunAsync();

        await calls.AtOnceAsync();

        Assert.Equal([2, 0, 1], _echo.FirstBytes);
        await CloseAsync(running);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(200_000)]
    public async Task A_small_response_overtakes_the_queued_megabytes_of_its_own_api(int bytes)
    {
        // The node's bytes go to a pipe that is not read until both responses are queued.
        var stalled = new Pipe();
        var server = NewServer();
        var running = Task.WhenAll(
            server.RunAsync(new Duplex(_up, stalled), _ => _echo, default, default), _client.RunAsync(new Duplex(_down, _up), default));
        var large = _client.CallAsync(LinkApi.Fetch, [new byte[8 * MiB]], default);
        var small = _client.CallAsync(LinkApi.Fetch, [new byte[bytes]], default);
        _ = _client.CallAsync(LinkApi.Fetch, [], default);
        await _echo.Holding.Task.AtOnceAsync();

        var first = new byte[MiB];
        await stalled.Reader.AsStream().ReadExactlyAsync(first);
        await _down.Writer.WriteAsync(first);

        await small.AtOnceAsync();
        await TestMachine.UntilIdleAsync();
        Assert.False(large.IsCompleted);
        Assert.InRange(server.QueuedBytes, 6 * MiB, 8 * MiB);
        await CloseAsync(running);
    }

    [Fact]
    public async Task Cancelling_ends_the_handler_and_not_the_link()
    {
        var running = RunAsync();
        using var cancel = new CancellationTokenSource();
        var held = _client.CallAsync(LinkApi.Fetch, [], cancel.Token);
        var handling = await _echo.Holding.Task.AtOnceAsync();

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => held);
        Assert.Equal(3, (await _client.CallAsync(LinkApi.Fetch, [new byte[3]], default).AtOnceAsync()).Length);
        Assert.True(handling.IsCancellationRequested);
        await CloseAsync(running);
    }

    [Theory]
    [InlineData(MiB, ApiErrorCode.Overloaded)]
    [InlineData(17 * MiB, ApiErrorCode.PayloadTooLarge)]
    public async Task A_request_without_room_is_rejected_and_the_link_goes_on(int bytes, ApiErrorCode code)
    {
        Assert.True(_budget.TryTake(64 * MiB));
        var running = RunAsync();

        var rejected = await Assert.ThrowsAsync<ApiException>(() => _client.CallAsync(LinkApi.Produce, [new byte[bytes]], default));

        Assert.Equal(code, rejected.Error.Code);
        Assert.Equal(3, (await _client.CallAsync(LinkApi.Produce, [new byte[3]], default).AtOnceAsync()).Length);
        await CloseAsync(running);
    }

    [Fact]
    public async Task A_silent_node_ends_present_and_later_calls_without_counting_as_dead()
    {
        var client = new LinkClient(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(20), TestMachine.Time);
        var call = client.CallAsync(LinkApi.Fetch, [], default);

        await client.RunAsync(new Duplex(_down, _up), default).WaitAsync(Limit, TestMachine.Time);

        Assert.Equal(LinkFault.Abandoned, (await Assert.ThrowsAsync<LinkException>(() => call)).Fault);
        await Assert.ThrowsAsync<LinkException>(() => client.CallAsync(LinkApi.Fetch, [], default));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Damaged_frames_end_either_side_with_a_link_fault_and_leak_nothing()
    {
        var faults = new HashSet<LinkFault>();
        for (var seed = Seeds.First; seed < Seeds.First + 400; seed++)
        {
            var random = new Random(seed);
            var served = NewServer().RunAsync(await DamagedAsync(random, [1, 1, 1, 4, 5]), _ => _echo, default, default);
            var client = NewClient();
            var calls = Enumerable.Range(0, 8).Select(_ => client.CallAsync(LinkApi.Fetch, [], default)).ToArray();
            var called = client.RunAsync(await DamagedAsync(random, [2, 2, 2, 2, 2, 3, 5]), default);

            Task all = Task.WhenAll([served, called, .. calls]);
            await TestMachine.UntilIdleAsync();

            var unexpected = all.Exception?.InnerExceptions.FirstOrDefault(e => e is not LinkException);
            Assert.True(all.IsCompleted && unexpected is null && _budget.TakenBytes == 0, $"seed {seed}: {unexpected}");
            faults.UnionWith([(await served).Fault, (await called).Fault]);
        }

        Assert.Equal([LinkFault.Closed, LinkFault.Invalid], faults.Order());
        Assert.NotEmpty(_echo.FirstBytes);
    }

    private static LinkClient NewClient() => new(Limit, 2 * Limit, TestMachine.Time);

    /// <summary>Valid messages of one to three frames, with a few bits flipped and the end cut off, read in small pieces.</summary>
    private static async Task<Stream> DamagedAsync(Random random, byte[] kinds)
    {
        var bytes = new List<byte>();
        for (var call = 1L; call <= 8; call++)
        {
            var (kind, api, length) = (kinds[random.Next(kinds.Length)], (byte)random.Next(1, 4), (byte)random.Next(8));
            for (var later = length == 0 ? 0 : random.Next(3); later >= 0; later--)
            {
                bytes.AddRange([kind, api, length, 0, (byte)(later * length), 0, 0, 0, (byte)call, .. new byte[7 + length]]);
            }
        }

        for (var flips = random.Next(5); flips > 0; flips--)
        {
            bytes[random.Next(bytes.Count)] ^= (byte)(1 << random.Next(8));
        }

        var input = new Pipe();
        await input.Writer.WriteAsync(bytes.ToArray().AsMemory(..^random.Next(20)));
        await input.Writer.CompleteAsync();
        return new Duplex(input, new Pipe(), random.Next(1, 50));
    }

    private LinkServer NewServer() => new(_budget, TestMachine.Time, NullLogger.Instance);

    private Task<LinkException[]> RunAsync() => Task.WhenAll(
        NewServer().RunAsync(new Duplex(_up, _down), _ => _echo, default, default), _client.RunAsync(new Duplex(_down, _up), default));

    private async Task CloseAsync(Task running)
    {
        _up.Reader.CancelPendingRead();
        _down.Reader.CancelPendingRead();
        await running.AtOnceAsync();
    }

    private sealed class Echo : ILinkHandler
    {
        public ConcurrentQueue<int> FirstBytes { get; } = new();

        public TaskCompletionSource<CancellationToken> Holding { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> HandleAsync(ReadOnlyMemory<byte> request, CancellationToken ct)
        {
            if (request.IsEmpty)
            {
                Holding.TrySetResult(ct);
                await Task.Delay(Timeout.InfiniteTimeSpan, TestMachine.Time, ct);
            }

            FirstBytes.Enqueue(request.Span[0]);
            return [request.ToArray()];
        }
    }

    private sealed class Duplex(Pipe input, Pipe output, int maxRead = int.MaxValue) : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            input.Reader.AsStream().ReadAsync(buffer[..Math.Min(maxRead, buffer.Length)], cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            output.Writer.AsStream().WriteAsync(buffer, cancellationToken);
    }
}
