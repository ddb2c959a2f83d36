extern alias cli;

using System.Text;
using cli::Baton.Cli;
using cli::Baton.Cli.Kafka;

namespace Baton.Cli.Tests.Kafka;

/// <summary><c>client.properties</c>, as people save it.</summary>
public sealed class ClientPropertiesTests : IDisposable
{
    private const string Sasl = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n";
    private const string Module = "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required";
    private const string Whole = $"{Sasl}{Module} username=\"app\" password=\"hunter2\";\n";

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData(Whole, "hunter2")]
    [InlineData($"{Sasl}{Module} \\\r\n   username='app' \\  \r\n\tpassword = 'a b;=#'", "a b;=#")]
    [InlineData($"{Sasl}{Module} /* ours */ username=app password=hunter2 ; // old", "hunter2")]
    [InlineData($"""{Sasl}{Module} username="app" password="a\\"b\\\\c\u00e4\:";""", "a\"b\\cä:")]
    [InlineData($"{Sasl}{Module} username=\"app\" password=\"Endpoint=sb://a/;Key=b=\";", "Endpoint=sb://a/;Key=b=")]
    [InlineData($"{Sasl}sasl.jaas.config=shaded.ScramLoginModule Required username=\"app\" password=\"p\";", "p")]
    [InlineData("security.protocol : sasl_plaintext  \rsasl.mechanisms plain\r  sasl.username = app \rsasl.password=a\\b#c ", "a\\b#c")]
    [InlineData($"# no continuation \\\n{Whole}! security.protocol=SSL\nlog.dir=C:\\users\nsasl.kerberos.service.name=k", "hunter2")]
    [InlineData($"security.protocol=SSL\n{Whole}ssl.truststore.location=unused\nsasl.login.class=", "hunter2")]
    public void The_login_is_read_in_any_spelling(string text, string password)
    {
        using var properties = Load(Encoding.UTF8.GetBytes(text));

        Assert.Null(properties.Tls);
        Assert.Equal((SaslLogin.Plain, true), (properties.Login!.Mechanism, properties.Login.Uses("app", password)));
    }

    [Theory]
    [InlineData("utf-8", false)]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", true)]
    public void UTF8_and_the_encoding_of_a_byte_order_mark_are_read(string name, bool hasMark)
    {
        var encoding = Encoding.GetEncoding(name);
        var text = encoding.GetBytes($"{Sasl}sasl.username=app\nsasl.password=pä\nbootstrap.servers=a\\:1");

        using var properties = Load([.. hasMark ? encoding.Preamble : [], .. text]);

        Assert.Equal((true, "a:1"), (properties.Login!.Uses("app", "pä"), properties.BootstrapServers));
    }

    [Theory]
    [InlineData(new byte[] { 0x61, 0x3D, 0xE4 }, "is not valid utf-8")]
    [InlineData(new byte[] { 0xEF, 0xBB, 0xBF, 0x61, 0x3D, 0xE4 }, "is not valid utf-8")]
    [InlineData(new byte[] { 0xFF, 0xFE, 0x61, 0, 0x3D, 0, 0, 0xD8 }, "is not valid utf-16")]
    [InlineData(new byte[] { 0x61, 0, 0x3D, 0 }, "UTF-16 without a byte order mark")]
    public void Other_bytes_are_neither_guessed_nor_replaced(byte[] bytes, string expected)
    {
        var failure = Assert.Throws<CannotLookException>(() => Load(bytes));

        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
        Assert.Contains("saved as UTF-8", failure.Advice, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("security.protocol=TLS", "line 1: security.protocol is 'TLS'. Set it to PLAINTEXT, SSL")]
    [InlineData("security.protocol=SSL\\\nssl.key.password=hunter2", "security.protocol is (not shown")]
    [InlineData("security.protocl=SSL", "Did you mean 'security.protocol'?")]
    [InlineData("consumer.security.protocol=SSL", "without a prefix")]
    [InlineData("KAFKA_SECURITY_PROTOCOL=SSL", "without a prefix")]
    [InlineData("sasl.password=hunter2", "sasl.password has no effect without security.protocol")]
    [InlineData("security.protocol=SASL_SSL", "needs sasl.mechanism")]
    [InlineData("security.protocol=SASL_SSL\nsasl.mechanism=GSSAPI", "line 2: sasl.mechanism is 'GSSAPI', which is not supported")]
    [InlineData(Sasl, "needs a user and a password")]
    [InlineData($"{Sasl}sasl.password\"hunter2\"", "line 3: this security setting is unknown")]
    [InlineData($"{Sasl}{Module}\n username=\"app\"\n password=\"hunter2\";", "end each line but the last with a backslash")]
    [InlineData($"{Sasl}{Module} username=“app” password=“hunter2”;", "straight quotes")]
    [InlineData($"{Sasl}{Module} username=\"app\" password=\"hunter2;", "has an option that is not")]
    [InlineData($"{Sasl}sasl.jaas.config=hunter2", "does not begin with a login module")]
    [InlineData($"{Sasl}sasl.jaas.config=Krb5LoginModule required;", "login module that is not supported")]
    [InlineData($"{Sasl}{Module} username=\"app\" password=\"${{file:/hunter2:key}}\";", "config provider")]
    [InlineData($"{Whole}sasl.client.callback.handler.class=Iam", "sasl.client.callback.handler.class is not supported")]
    [InlineData("security.protocol=SSL\nssl.crl.location=a", "ssl.crl.location is not supported")]
    [InlineData("security.protocol=SSL\nenable.ssl.certificate.verification=false", "cannot be turned off")]
    [InlineData("security.protocol=SSL\nssl.keystore.type=PKCS11", "'PKCS11', which is not supported")]
    [InlineData("security.protocol=SSL\nssl.truststore.location=C:\\users\\t.jks", "names no file: 'C:\\users\\t.jks'")]
    [InlineData("security.protocol=SSL\nssl.truststore.certificates=hunter2", "holds no certificate")]
    [InlineData("security.protocol=SSL\nssl.keystore.key=hunter2", "gives no certificate with its key")]
    [InlineData("", "it is empty")]
    [InlineData("# security.protocol=SSL\n\n", "has only comments")]
    [InlineData("{\n  \"Kafka\": {\n    \"SecurityProtocol\": \"SaslSsl\",\n    \"SaslPassword\": \"hunter2\"\n  }\n}", "looks like JSON")]
    [InlineData("{\"Kafka\":{\"SaslPassword\":\"hunter2\"}}", "looks like JSON")]
    [InlineData("KafkaClient {\n  a.PlainLoginModule required\n  password=\"hunter2\";\n};", "as the value of sasl.jaas.config")]
    [InlineData("KafkaClient\n{ a.ScramLoginModule required password=\"hunter2\"; };", "looks like a JAAS file")]
    [InlineData("spring.kafka.bootstrap-servers=a:9093\nsecurity.protocol=", "sets no property that the import knows")]
    [InlineData("binary\0\0", "is not a text file")]
    public void An_error_says_what_to_change_and_shows_no_secret(string text, string expected)
    {
        var failure = Assert.Throws<CannotLookException>(() => Load(Encoding.UTF8.GetBytes(text)));

        Assert.Contains(expected, $"{failure.Message} {failure.Advice}", StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", $"{failure.Message} {failure.Advice}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("bootstrap.servers=a:1\nacks=all")]
    [InlineData("metadata.broker.list=a:1")]
    [InlineData("security.protocol=PLAINTEXT")]
    [InlineData("client.id=import")]
    public void One_known_property_is_enough(string text)
    {
        using var properties = Load(Encoding.UTF8.GetBytes(text));

        Assert.Null(properties.Login);
    }

    [Fact]
    public void Bootstrap_servers_may_have_a_scheme_spaces_and_no_port()
    {
        Assert.Equal([new("a", 1), new("b", 9092), new("::1", 3)], SourceCluster.AddressesOf("SASL_SSL://a:1, b,[::1]:3,"));
        Every.Item(["", "a:port", "a:70000"], text => Assert.Throws<CannotLookException>(() => SourceCluster.AddressesOf(text)));
    }

    private ClientProperties Load(byte[] bytes)
    {
        File.WriteAllBytes(_file, bytes);
        return ClientProperties.Load(_file);
    }
}
