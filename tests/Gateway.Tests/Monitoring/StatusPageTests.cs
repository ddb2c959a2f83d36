using System.Net;
using Baton.Gateway.Tests.Harness;

namespace Baton.Gateway.Tests.Monitoring;

public sealed class StatusPageTests
{
    [Fact]
    public async Task Anyone_gets_the_page_and_only_clients_what_it_shows()
    {
        await using var gateway = await TestGateway.StartAsync();
        using var page = await gateway.Anonymous.GetAsync(new Uri("status", UriKind.Relative));
        Assert.Equal("text/html", page.Content.Headers.ContentType?.MediaType);
        Assert.Contains("script-src 'self';", page.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
        Assert.Equal("no-referrer", page.Headers.GetValues("Referrer-Policy").Single());

        // All that it names is there, and nothing of it is elsewhere.
        var html = await page.Content.ReadAsStringAsync();
        var named = html.Split('"').Where(t => t.StartsWith("status/", StringComparison.Ordinal)).Distinct().ToList();
        Assert.Equal(3, named.Count);
        Assert.DoesNotContain("//", html, StringComparison.Ordinal);
        var files = named.Select(n => (Path: n, Expected: HttpStatusCode.OK)).Append(("status/files/none.js", HttpStatusCode.NotFound));
        foreach (var (path, expected) in files)
        {
            using var file = await gateway.Anonymous.GetAsync(new Uri(path, UriKind.Relative));
            Assert.Equal((path, expected), (path, file.StatusCode));
        }

        using var refused = await gateway.Anonymous.GetAsync(new Uri("status/cluster", UriKind.Relative));
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
    }

    [Fact]
    public async Task An_address_with_a_slash_at_its_end_leads_to_the_page()
    {
        await using var gateway = await TestGateway.StartAsync();
        using var page = await gateway.Anonymous.GetAsync(new Uri("status/", UriKind.Relative));
        Assert.Equal("/status", page.RequestMessage!.RequestUri!.AbsolutePath);
    }
}
