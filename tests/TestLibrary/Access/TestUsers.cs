using System.Net.Http.Headers;
using System.Text;
using Baton.Core.Access;

namespace Baton.TestLibrary;

/// <summary>Named users for tests. The password follows from the name unless a test gives one.</summary>
internal static class TestUsers
{
    public static string PasswordOf(string user) => $"password:of-{user}";

    public static User Named(string name, string? password = null, ScramMechanism mechanism = ScramMechanism.Sha256) =>
        new(name, [ScramVerifier.Of(mechanism, Encoding.UTF8.GetBytes(password ?? PasswordOf(name)), "salt of the test"u8)]);

    public static PutUser Put(string name, string? password = null) => new(name, Named(name, password).Verifiers);

    public static Acl OnTopic(string user, AclOperation operation, string topic, bool deny = false) =>
        new(user, AclResource.Topic, topic, AclPattern.Literal, operation, deny);

    public static Acl OnGroup(string user, AclOperation operation, string group) =>
        new(user, AclResource.Group, group, AclPattern.Literal, operation);

    public static string Basic(string user, string? password = null) =>
        $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password ?? PasswordOf(user)}"))}";

    /// <summary>Sends one request with this Authorization header.</summary>
    public static async Task<HttpResponseMessage> SendAsAsync(
        this HttpClient http, string authorization, string method, string path, string? json = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri(path, UriKind.Relative));
        request.Headers.Authorization = AuthenticationHeaderValue.Parse(authorization);
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        return await http.SendAsync(request);
    }
}
