namespace Baton.Functions.Tests.Deployment;

/// <summary>Which clusters get a Kafka port when the operator has not set <c>BATON_KAFKA</c>.</summary>
public sealed class KafkaSettingTests : IDisposable
{
    private const string Kafka = "BATON_KAFKA";
    private const string Host = "BATON_KAFKA_HOST";
    private const string GatewayUrl = "BATON_GATEWAY_URL";

    private readonly HookHost _host = new();

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task A_new_cluster_gets_the_port_and_keeps_it()
    {
        _host.Variables.Remove(GatewayUrl, out var url);
        Assert.Equal("true", await ProvisionAsync());

        _host.Variables[GatewayUrl] = url!;
        Assert.Equal("true", await ProvisionAsync());
    }

    [Theory]
    [InlineData("", "false")]
    [InlineData("kafka.example.com", "true")]
    public async Task An_upgrade_neither_opens_nor_closes_the_port(string host, string expected)
    {
        _host.Variables[Host] = host;

        Assert.Equal(expected, await ProvisionAsync());
    }

    [Fact]
    public async Task A_closed_port_stays_closed_through_a_deletion_and_a_rebuild()
    {
        await _host.PassesAsync(service: null, "predown");
        _host.Variables.Remove(GatewayUrl);
        await _host.PassesAsync(service: null, "postdown");

        Assert.Equal("false", await ProvisionAsync());
    }

    [Fact]
    public async Task An_environment_without_outputs_does_not_open_the_port_of_a_cluster_that_exists()
    {
        _host.Variables.Remove(GatewayUrl);
        _host.HasResources("aks-baton-x");
        await _host.FailsAsync(service: null, "preprovision");
        Assert.DoesNotContain(Kafka, _host.Variables.Keys);

        _host.Only = "KafkaSetting";
        Assert.Equal("false", await ProvisionAsync());
    }

    [Fact]
    public async Task A_host_opens_a_port_that_the_upgrade_kept_closed_but_not_one_that_the_operator_closed()
    {
        Assert.Equal("false", await ProvisionAsync());

        _host.Variables[Host] = "kafka.example.com";
        Assert.Equal("true", await ProvisionAsync());

        _host.Variables[Kafka] = "false";
        Assert.Contains($"or clear {Host}", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);
        Assert.Equal("false", _host.Variables[Kafka]);
    }

    private async Task<string> ProvisionAsync()
    {
        await _host.PassesAsync(service: null, "preprovision");
        return _host.Variables[Kafka];
    }
}
