using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Json;
using Baton.Edge.Jobs;
using Baton.Gateway.Monitoring.Status;
using Baton.Gateway.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Gateway.Tests.Runtime.Jobs;

public sealed class CertificateCheckTests
{
    [Theory]
    [InlineData(-2, -1, "expired at")]
    [InlineData(-9, 1, "expires at")]
    public async Task A_certificate_that_has_expired_or_is_about_to_is_a_problem_until_it_is_renewed(int fromDay, int toDay, string text)
    {
        using NewCertificate old = new("127.0.0.1", fromDay, toDay), renewed = new("127.0.0.1");
        await using var gateway = await StartAsync(old);

        await Eventually.HoldsAsync(async () => await ProblemsAsync(gateway) is not [], "it is reported");
        Assert.Matches($"kafka-certificate .*gateway-1: .*certificate {text} ", Assert.Single(await ProblemsAsync(gateway)).Cause);
        Assert.Contains("baton_job_failing{name=\"kafka-certificate\"} 1", await gateway.MetricsAsync(), StringComparison.Ordinal);

        File.Copy(renewed.File, old.File, overwrite: true);
        File.Copy(renewed.KeyFile, old.KeyFile, overwrite: true);
        await Eventually.HoldsAsync(async () => await ProblemsAsync(gateway) is [], "the renewed one is in use");
    }

    [Fact]
    public async Task A_file_that_cannot_be_reloaded_fails_a_job()
    {
        using var certificate = new NewCertificate("127.0.0.1");
        await using var gateway = await StartAsync(certificate);

        File.WriteAllText(certificate.File, "no certificate");

        var jobs = gateway.Services.GetRequiredService<RunningJobs>();
        await Eventually.HoldsAsync(() => jobs["certificate-reload"].Health.IsFailing, "the reload fails");
    }

    private static Task<TestGateway> StartAsync(NewCertificate certificate) => TestGateway.StartAtAsync(
        NewCertificate.NewClock(),
        ("Kafka:Port", "0"), ("Kafka:CertificateFile", certificate.File), ("Kafka:KeyFile", certificate.KeyFile));

    // Without peers, the job that follows the route fails too.
    private static async Task<List<ServiceProblem>> ProblemsAsync(TestGateway gateway)
    {
        using var response = await gateway.GetAsync("health");
        var problems = (await response.Content.ReadFromJsonAsync<GatewayHealth>(BatonJson.Options))!.Problems ?? [];
        return [.. problems.Where(problem => !problem.Cause.StartsWith("Job route ", StringComparison.Ordinal))];
    }
}
