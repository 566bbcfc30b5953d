import java.util.List;
import java.util.Map;
import java.util.Scanner;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Runs the lines "password USER PASSWORD", "allow USER RIGHT PREFIX" and "revoke USER RIGHT PREFIX" of its input. */
final class Administrator {
  public static void main(String[] arguments) throws Exception {
    try (var admin = Admin.create(Map.of("bootstrap.servers", arguments[0]));
        var words = new Scanner(System.in)) {
      while (words.hasNext()) {
        var done =
            switch (words.next()) {
              case "password" -> admin.alterUserScramCredentials(List.of(password(words))).all();
              case "allow" -> admin.createAcls(List.of(right(words))).all();
              case "revoke" -> admin.deleteAcls(List.of(right(words).toFilter())).all();
              default -> throw new IllegalArgumentException("unknown command");
            };
        done.get();
      }
    }
  }

  private static UserScramCredentialUpsertion password(Scanner words) {
    var mechanism = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
    return new UserScramCredentialUpsertion(words.next(), mechanism, words.next());
  }

  private static AclBinding right(Scanner words) {
    var user = "User:" + words.next();
    var entry = new AccessControlEntry(user, "*", AclOperation.valueOf(words.next()), AclPermissionType.ALLOW);
    return new AclBinding(new ResourcePattern(ResourceType.TOPIC, words.next(), PatternType.PREFIXED), entry);
  }
}
