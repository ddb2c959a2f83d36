using System.Text.Json;
using Azure.Messaging.ServiceBus;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.DevHost.ServiceBus;
using Baton.Edge.Queues;
using Baton.Gateway.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Gateway.Tests.Failover.Reports;

/// <summary>Reports of a gateway that has a connection to the queues.</summary>
public sealed class QueuedReportsTests
{
    [Fact]
    [RealTime("The Service Bus client's own sockets and timers")]
    public async Task A_report_is_a_message_on_the_urgent_queue_and_no_call_of_the_control_plane()
    {
        await using var broker = ServiceBusBroker.Start(new ServiceBusBrokerOptions());
        await using var gateway = await TestGateway.StartAsync((QueueNames.Connection, broker.ConnectionString));
        await using var client = new ServiceBusClient(broker.ConnectionString);
        await using var receiver = client.CreateReceiver(QueueNames.Urgent);
        await gateway.RouteToAsync(ClosedPort.Address);

        // A call of the control plane would count as failed.
        await gateway.AppendUntilAsync(
            async () => (await gateway.MetricsAsync()).Contains("reports_total{outcome=\"sent\"}", StringComparison.Ordinal),
            "the report is sent");

        var received = await receiver.ReceiveMessageAsync(TimeSpan.FromMinutes(2));
        var message = received.Body.ToObjectFromJson<UrgentFailoverMessage>(BatonJson.Options)!;
        Assert.Equal(("node-1", 11L, "gateway-1"), (message.NodeId, message.Incarnation, message.ObservedBy));
        Assert.StartsWith("no connection to node node-1", message.Reason, StringComparison.Ordinal);
        Assert.True(Names.IsValidId(message.EventId));
    }

    [Fact]
    [RealTime("The Service Bus client's own sockets and timers")]
    public async Task A_queue_that_takes_nothing_is_an_unavailable_one_and_the_gateway_lives_on()
    {
        var away = $"Endpoint=sb://{ClosedPort.Address.Authority};SharedAccessKeyName=n;SharedAccessKey=k;UseDevelopmentEmulator=true";
        await using var gateway = await TestGateway.StartAsync((QueueNames.Connection, away));
        var messages = gateway.Services.GetRequiredService<FailureMessages>();

        var report = new NodeFailedRequest("gone");
        var e = await Assert.ThrowsAsync<ApiException>(() => messages.SendAsync("node-1", report, CancellationToken.None));
        Assert.Equal(ApiErrorCode.Unavailable, e.Error.Code);
        await gateway.RouteToAsync(ClosedPort.Address);
        using var health = await gateway.GetAsync("health");
        Assert.True(health.IsSuccessStatusCode);
    }

    [Theory]
    [InlineData("Node 1", """{"reason":"gone"}""", "id")]
    [InlineData("node-1", """{"reason":" "}""", "'reason'")]
    [InlineData("node-1", """{"reason":"gone","eventId":"No Id"}""", "'eventId'")]
    [InlineData("node-1", """{"reason":"gone","leaderships":[]}""", "'leaderships'")]
    public void What_the_control_plane_would_refuse_becomes_no_message(string nodeId, string report, string named)
    {
        var request = JsonSerializer.Deserialize<NodeFailedRequest>(report, BatonJson.Options)!;
        var e = Assert.Throws<ApiException>(() => FailureMessages.MessageOf(nodeId, request, DateTimeOffset.UnixEpoch, TestMachine.Ids));
        Assert.Equal(ApiErrorCode.InvalidArgument, e.Error.Code);
        Assert.Contains(named, e.Message, StringComparison.Ordinal);
    }
}
