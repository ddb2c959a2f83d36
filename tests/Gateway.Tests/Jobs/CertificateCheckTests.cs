using System.Net.Http.Json;
using Baton.Core.Api;
using Baton.Core.Status;
using Baton.Edge.Jobs;
using Baton.Gateway.Status;
using Baton.Gateway.Tests.Harness;
using Baton.Gateway.Tests.Kafka;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Gateway.Tests.Jobs;

public sealed class CertificateCheckTests
{
    [Theory]
    [InlineData(-2, -1, "expired at")]
    [InlineData(-9, 1, "expires at")]
    public async Task A_certificate_that_has_expired_or_is_about_to_is_a_problem_until_it_is_renewed(int fromDay, int toDay, string text)
    {
        using NewCertificate old = new("127.0.0.1", fromDay, toDay), renewed = new("127.0.0.1");
        await using var scene = await StartAsync(old);

        await Eventually.HoldsAsync(async () => await OfHealthAsync(scene) is not null, "it is reported");
        Assert.StartsWith(
            $"Job kafka-certificate is failing on gateway gateway-1: the certificate {text} ",
            Assert.Single((await OfHealthAsync(scene))!).Cause,
            StringComparison.Ordinal);
        Assert.Contains("baton_job_failing{name=\"kafka-certificate\"} 1", await scene.Gateway.MetricsAsync(), StringComparison.Ordinal);

        File.Copy(renewed.File, old.File, overwrite: true);
        File.Copy(renewed.KeyFile, old.KeyFile, overwrite: true);
        await Eventually.HoldsAsync(async () => await OfHealthAsync(scene) is null, "the renewed one is in use");
    }

    [Fact]
    public async Task The_service_check_has_the_gateways_jobs_with_their_causes_and_its_health_has_them_without()
    {
        using var certificate = new NewCertificate("127.0.0.1");
        await using var scene = await StartAsync(certificate);
        ServiceProblem ofNode = new(ServiceProblem.Group, "g", "It cannot form.", "Fix it.");
        scene.First.Answer = scene.Second.Answer =
            (context, _, _) => context.Response.WriteAsJsonAsync(new ServiceReport([ofNode]), BatonJson.Options);
        var job = scene.Gateway.Services.GetRequiredService<RunningJobs>()["certificate-reload"];
        await job.StopAsync(default);

        job.Health.Failed("a private path", isFinal: true);

        var report = await scene.Gateway.Client.GetFromJsonAsync<ServiceReport>("status/service", BatonJson.Options);
        Assert.Equal(
            [ofNode.Cause, "Job certificate-reload is failing on gateway gateway-1: a private path."],
            report!.Problems.Select(p => p.Cause));
        Assert.EndsWith(": its log has the cause.", Assert.Single((await OfHealthAsync(scene))!).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_cannot_be_reloaded_fails_a_job()
    {
        using var certificate = new NewCertificate("127.0.0.1");
        await using var scene = await StartAsync(certificate);

        await File.WriteAllTextAsync(certificate.File, "no certificate");

        var jobs = scene.Gateway.Services.GetRequiredService<RunningJobs>();
        await Eventually.HoldsAsync(() => jobs["certificate-reload"].Health.IsFailing, "the reload fails");
    }

    private static Task<Scene> StartAsync(NewCertificate certificate) =>
        Scene.StartAsync(("Kafka:Port", "0"), ("Kafka:CertificateFile", certificate.File), ("Kafka:KeyFile", certificate.KeyFile));

    private static async Task<IReadOnlyList<ServiceProblem>?> OfHealthAsync(Scene scene) =>
        (await scene.Gateway.Anonymous.GetFromJsonAsync<GatewayHealth>("health", BatonJson.Options))!.Problems;
}
