using Baton.Gateway.Kafka.Authorization;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Login;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Gateway.Tests.Kafka;

public sealed class AuthorizerTests
{
    [Fact]
    public async Task A_request_without_a_rule_does_not_reach_its_handler()
    {
        await using var gateway = await TestGateway.StartAsync(("Kafka:Port", "0"));
        using var client = new KafkaClient("", gateway.Services.GetRequiredService<LoginSecrets>().NewClient(), TestMachine.Ids);
        var call = new KafkaCall(new RequestHeader(0, 0, 0, null), client, null!, default);
        var authorizer = new Authorizer(call, null!, true, _ => Task.FromResult<object?>("served"));

        var denial = await Assert.ThrowsAsync<KafkaFormatException>(() => authorizer.HandleAsync(new object()));

        Assert.Equal(KafkaError.ClusterAuthorizationFailed, denial.Error);
    }
}
