using System.Text;
using System.Text.Json;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Json;
using Baton.Edge.Queues;
using Baton.Functions.Runtime.Messaging;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Runtime.Messaging;

/// <summary>The wire of both queues. Each body is named for the first release that wrote it; 0.5.0 to 0.7.0 added none.</summary>
public sealed class QueueMessageTests
{
    private const string At = "\"2026-01-02T03:04:05+00:00\"";

    private const string Failure010 = $$"""
        {"eventId":"e","nodeId":"n1","reason":"r","observedAt":{{At}},"incarnation":3,"observedBy":"n1",
        "leaderships":[{"channel":"c","term":2}]}
        """;

    private const string Failure020 = $$$"""
        {"eventId":"e","nodeId":"n1","reason":"r","observedAt":{{{At}}},"traceparent":"t","order":{"by":"ann","reason":"patch"}}
        """;

    private const string Join010 = $$$"""{"eventId":"e","reason":"r","requestedAt":{{{At}}},"scope":{"nodeId":"n1"}}""";

    private const string Failover010 = $$$"""
        {"eventId":"e","reason":"r","requestedAt":{{{At}}},"scope":{"nodeId":"n1"},
        "failover":{"summary":"s","steps":[{"name":"Plan","elapsedMs":1,"detail":"d"}]}}
        """;

    private const string Failover020 = $$$$"""
        {"eventId":"e","reason":"r","requestedAt":{{{{At}}}},"scope":{"nodeId":"n1"},
        "failover":{"summary":"s","steps":[],"order":{"by":"ann","reason":"patch"}}}
        """;

    private const string Failover030 =
        $$"""{"eventId":"e","reason":"r","requestedAt":{{At}},"scope":{"nodeId":"n1"},"awaitsLeaders":true}""";

    private const string Sweep020 = $$$"""{"eventId":"look-a","reason":"work is under way","requestedAt":{{{At}}},"look":{"id":"a"}}""";

    private const string Sweep030 =
        $$$"""{"eventId":"look-b","reason":"operation sweep","requestedAt":{{{At}}},"look":{"id":"b","after":"a"}}""";

    private const string Hooks020 = $$"""{"eventId":"hooks","reason":"webhooks are due","requestedAt":{{At}},"hooks":true}""";
    private const string Witness040 = """{"reportedBy":"n1","isRoutine":false}""";
    private const string RoutineWitness040 = """{"reportedBy":"n1","isRoutine":true}""";
    private const string Probe040 = """{"probe":9223372036854775807}""";

    private static readonly DateTimeOffset Time = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly OrderNote Author = new("ann", "patch");
    private static readonly UrgentFailoverMessage Report = new("e", "n1", "r", Time);
    private static readonly RoutineMessage.Reconcile Request = new("e", "r", Time, new ReconcileScope(NodeId: "n1"));

    private readonly SentMessages _sent = new();

    [Fact]
    public async Task Failure_reports_are_read_and_written_as_released()
    {
        await CheckAsync(Failure010, Report with { Incarnation = 3, ObservedBy = "n1", Leaderships = [new("c", 2)] });
        await CheckAsync(Failure020, Report with { Traceparent = "t", Order = Author });

        async Task CheckAsync(string body, UrgentFailoverMessage report)
        {
            await FailureMessages.EnqueueAsync(_sent, report, default);
            Assert.Equal(body.ReplaceLineEndings(string.Empty), _sent.In(QueueNames.Urgent)[^1]);
            Assert.Equivalent(report, Assert.IsType<UrgentMessage.Failure>(Urgent(body)).Report, strict: true);
        }
    }

    [Fact]
    public void The_urgent_parser_knows_every_field_of_a_report() => Every.Item(
        typeof(UrgentFailoverMessage).GetProperties(),
        field => Assert.Contains($"\"{field.Name}\":", Failure010 + Failure020, StringComparison.OrdinalIgnoreCase));

    [Fact]
    public async Task Routine_messages_are_read_and_written_as_released()
    {
        await CheckAsync(Join010, Request);
        await CheckAsync(Failover010, Request with { Failover = new("s", [new("Plan", 1, "d")]) });
        await CheckAsync(Failover020, Request with { Failover = new("s", [], Author) });
        await CheckAsync(Failover030, Request with { AwaitsLeaders = true });
        await CheckAsync(Sweep030, new RoutineMessage.Sweep(new("b", "a"), Time));
        await CheckAsync(Hooks020, new RoutineMessage.Hooks(Time));

        async Task CheckAsync(string body, RoutineMessage message)
        {
            await _sent.SendAsync(message, TimeSpan.Zero, default);
            Assert.Equal(body.ReplaceLineEndings(string.Empty), _sent.In(QueueNames.Routine)[^1]);
            Assert.Equivalent(message, Routine(body), strict: true);
        }
    }

    [Fact]
    public void A_sweep_is_recognised_whatever_its_reason() => Assert.Equal(new RoutineMessage.Sweep(new("a"), Time), Routine(Sweep020));

    [Fact]
    public void A_report_of_lagging_replicas_is_a_released_request_with_one_more_field()
    {
        var body = JsonSerializer.Serialize(new RoutineReconcileMessage("e", "r", Time) { ReplicasOnly = true }, BatonJson.Options);

        Assert.Equal($$"""{"eventId":"e","reason":"r","requestedAt":{{At}},"replicasOnly":true}""", body);
        Assert.IsType<RoutineMessage.ReplicasBehind>(Routine(body));
    }

    [Fact]
    public async Task Witness_reports_and_probes_are_read_and_written_as_released()
    {
        await FailureMessages.EnqueueAsync(_sent, new WitnessReport("n1"), default);
        await FailureMessages.EnqueueAsync(_sent, new WitnessReport("n1", IsRoutine: true), default);
        await _sent.SendProbeAsync(QueueNames.Urgent, long.MaxValue, default);

        Assert.Equal([Witness040, Probe040], _sent.In(QueueNames.Urgent));
        Assert.Equal([RoutineWitness040], _sent.In(QueueNames.Routine));
        Assert.Equal(new UrgentMessage.Witness("n1"), Urgent(Witness040));
        Assert.Equal(new UrgentMessage.Probe(long.MaxValue), Urgent(Probe040));
        Assert.Equal(new RoutineMessage.Witness(), Routine(RoutineWitness040));
        Assert.Equal(new RoutineMessage.Probe(long.MaxValue), Routine(Probe040));
    }

    [Theory]
    [InlineData("""{"EventId":"e","NodeId":"n1"}""")]
    [InlineData("""{"eventId":"e","nodeId":"n1","probe":7,"reportedBy":"monitor"}""")]
    [InlineData("""{"eventId":"e","nodeId":"n1","probe":"tcp","reportedBy":{"team":"ops"},"severity":1}""")]
    public void A_monitor_may_omit_optional_fields_and_add_its_own(string body)
    {
        Assert.IsType<UrgentMessage.Failure>(Urgent(body));
        Assert.IsType<RoutineMessage.Reconcile>(Routine(body));
    }

    [Theory]
    [InlineData("", "invalid or unexpected JSON at $")]
    [InlineData("[]", "invalid or unexpected JSON at $")]
    [InlineData("null", "the body is null")]
    [InlineData("""{"eventId":1}""", "invalid or unexpected JSON at $.eventId")]
    [InlineData("""{"eventId":"e","nodeId":"n1","reason":null}""", "invalid or unexpected JSON at $.reason")]
    [InlineData("{}", null)]
    [InlineData("""{"probe":0}""", null)]
    [InlineData("""{"probe":1.5,"reportedBy":null}""", null)]
    [InlineData("""{"probe":"1","reportedBy":1}""", null)]
    [InlineData("""{"hooks":true,"look":{"id":"a"}}""", null)]
    public void An_unreadable_body_has_the_released_reason(string body, string? problem)
    {
        Assert.Equal(new UrgentMessage.Invalid($"it cannot be read: {problem ?? "eventId or nodeId is missing"}"), Urgent(body));
        Assert.Equal(new RoutineMessage.Invalid($"it cannot be read: {problem ?? "eventId is missing"}"), Routine(body));
    }

    [Theory]
    [InlineData("""{"queue":"urgent-failover","reason":"why","at":"2026-01-02T03:04:05+00:00","bodyBase64":"e30="}""", "why")]
    [InlineData("{}", "no reason given")]
    [InlineData("text", "invalid or unexpected JSON at $")]
    public void Any_dead_letter_has_a_reason(string body, string reason) =>
        Assert.Equal(reason, DeadLetter.ReasonOf(Encoding.UTF8.GetBytes(body)));

    private static UrgentMessage Urgent(string body) => UrgentMessage.Parse(Encoding.UTF8.GetBytes(body));

    private static RoutineMessage Routine(string body) => RoutineMessage.Parse(Encoding.UTF8.GetBytes(body));
}
